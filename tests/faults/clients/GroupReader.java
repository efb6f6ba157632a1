import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;

/** Runs Java group consumers of any release. tests/faults/group_readers.py describes the arguments and the output. */
public final class GroupReader {
    private GroupReader() {
    }

    public static void main(String[] arguments) {
        for (String consumer : List.of(arguments).subList(2, arguments.length)) {
            String[] nameAndRack = consumer.split("=", -1);
            new Thread(() -> consume(arguments[0], arguments[1], nameAndRack[0], nameAndRack[1])).start();
        }
    }

    private static void consume(String bootstrap, String topic, String name, String rack) {
        Map<String, Object> configs = Map.of("bootstrap.servers", bootstrap, "client.id", name, "group.id", name, "client.rack", rack,
                "auto.offset.reset", "earliest", "group.protocol", System.getProperty("group.protocol", "classic"));
        try (var consumer = new KafkaConsumer<>(configs, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
            consumer.subscribe(List.of(topic));
            while (true) {
                for (var record : consumer.poll(Duration.ofSeconds(1))) {
                    System.out.println(name + " " + record.partition() + " " + record.offset());
                }
            }
        }
    }
}
