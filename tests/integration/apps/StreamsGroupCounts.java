import java.time.Duration;
import java.util.Properties;
import java.util.Scanner;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.CloseOptions;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.StreamsConfig;
import org.apache.kafka.streams.errors.StreamsUncaughtExceptionHandler.StreamThreadExceptionResponse;
import org.apache.kafka.streams.kstream.Materialized;
import org.apache.kafka.streams.state.Stores;

/** Counts the words of the topic "text" exactly once, as a member of a streams group, and writes each new count to the
 *  topic "counts". For each line of the standard input it prints `ACTIVE STANDBY PORT...`: its numbers of tasks, and
 *  the ports of the instances that it knows to host the store. It leaves the group when the input closes.
 *
 *  StreamsGroupCounts BOOTSTRAP STATE_DIRECTORY ADVERTISED_PORT */
public class StreamsGroupCounts {
    private static String report(KafkaStreams streams) {
        if (streams.state() != KafkaStreams.State.RUNNING) return "0 0";
        int active = 0, standby = 0;
        for (var thread : streams.metadataForLocalThreads()) {
            active += thread.activeTasks().size();
            standby += thread.standbyTasks().size();
        }
        StringBuilder line = new StringBuilder(active + " " + standby);
        streams.streamsMetadataForStore("counts").stream().map(instance -> instance.port()).sorted()
            .forEach(port -> line.append(" ").append(port));
        return line.toString();
    }

    /** The Java consumer has a race: its network thread can start to validate a position after a leader change while
     *  poll() advances that position. Replace the stream thread after that error, and stop after any other. */
    private static StreamThreadExceptionResponse onFailure(Throwable error) {
        boolean isClientRace = error.getCause() instanceof IllegalStateException cause
            && "Cannot set a new position without a valid current position".equals(cause.getMessage());
        if (isClientRace) return StreamThreadExceptionResponse.REPLACE_THREAD;
        return StreamThreadExceptionResponse.SHUTDOWN_CLIENT;
    }

    public static void main(String[] arguments) {
        Properties config = new Properties();
        config.put(StreamsConfig.APPLICATION_ID_CONFIG, "words");
        config.put(StreamsConfig.GROUP_PROTOCOL_CONFIG, "streams");
        config.put(StreamsConfig.BOOTSTRAP_SERVERS_CONFIG, arguments[0]);
        config.put(StreamsConfig.STATE_DIR_CONFIG, arguments[1]);
        // The endpoint is only advertised. Nothing listens on it or connects to it.
        config.put(StreamsConfig.APPLICATION_SERVER_CONFIG, "localhost:" + arguments[2]);
        config.put(StreamsConfig.DEFAULT_KEY_SERDE_CLASS_CONFIG, Serdes.StringSerde.class);
        config.put(StreamsConfig.DEFAULT_VALUE_SERDE_CLASS_CONFIG, Serdes.StringSerde.class);
        config.put(StreamsConfig.PROCESSING_GUARANTEE_CONFIG, StreamsConfig.EXACTLY_ONCE_V2);
        // The open transaction of a killed instance blocks its partitions for this long.
        config.put(StreamsConfig.producerPrefix("transaction.timeout.ms"), 4000);
        StreamsBuilder builder = new StreamsBuilder();
        builder.<String, String>stream("text").groupBy((key, word) -> word)
            .count(Materialized.<String, Long>as(Stores.inMemoryKeyValueStore("counts")).withCachingDisabled())
            .toStream().mapValues(count -> count.toString()).to("counts");
        KafkaStreams streams = new KafkaStreams(builder.build(), config);
        streams.setUncaughtExceptionHandler(StreamsGroupCounts::onFailure);
        streams.start();
        Scanner input = new Scanner(System.in);
        while (input.hasNextLine()) {
            input.nextLine();
            System.out.println(report(streams));
        }
        streams.close(CloseOptions.timeout(Duration.ofSeconds(30)).withGroupMembershipOperation(
            CloseOptions.GroupMembershipOperation.LEAVE_GROUP));
    }
}
