// Builds each record that conformance_remote prints with Kafka's classes, and compares its bytes and partition.
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Map;
import java.util.Optional;
import java.util.Scanner;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.server.log.remote.metadata.storage.RemoteLogMetadataTopicPartitioner;
import org.apache.kafka.server.log.remote.metadata.storage.serialization.RemoteLogMetadataSerde;
import org.apache.kafka.server.log.remote.storage.RemoteLogMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentId;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadataUpdate;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState;
import org.apache.kafka.server.log.remote.storage.RemotePartitionDeleteMetadata;
import org.apache.kafka.server.log.remote.storage.RemotePartitionDeleteState;

public class CompareRecords {
    static RemoteLogMetadata build(Scanner in) {
        String topic = in.next();
        var partition = new TopicIdPartition(Uuid.fromString(in.next()), in.nextInt(), topic);
        var id = new RemoteLogSegmentId(partition, Uuid.fromString(in.next()));
        int broker = in.nextInt();
        long eventMs = in.nextLong();
        var custom = Optional.of(in.next()).filter(text -> !text.equals("null"))
            .map(text -> new RemoteLogSegmentMetadata.CustomMetadata(HexFormat.of().parseHex(text.substring(1))));
        String type = in.next();
        byte state = in.nextByte();
        if (type.equals("deletion"))
            return new RemotePartitionDeleteMetadata(partition, RemotePartitionDeleteState.forId(state), eventMs, broker);
        if (type.equals("update"))
            return new RemoteLogSegmentMetadataUpdate(id, eventMs, custom, RemoteLogSegmentState.forId(state), broker);
        long start = in.nextLong();
        long last = in.nextLong();
        long maxTimestampMs = in.nextLong();
        int size = in.nextInt();
        boolean isTransactionIndexEmpty = in.nextBoolean();
        Map<Integer, Long> epochs = new HashMap<>();
        while (in.hasNext()) epochs.put(in.nextInt(), in.nextLong());
        return new RemoteLogSegmentMetadata(id, start, last, maxTimestampMs, broker, eventMs, size, custom,
            RemoteLogSegmentState.forId(state), epochs, isTransactionIndexEmpty);
    }

    public static void main(String[] args) throws Exception {
        BufferedReader lines = new BufferedReader(new InputStreamReader(System.in));
        RemoteLogMetadataSerde serde = new RemoteLogMetadataSerde();
        int records = 0;
        for (String line = lines.readLine(); line != null; line = lines.readLine(), records++) {
            Scanner in = new Scanner(line);
            String ours = in.next().substring(1);
            var partitioner = new RemoteLogMetadataTopicPartitioner(in.nextInt());
            int ourPartition = in.nextInt();
            RemoteLogMetadata record = build(in);
            String theirs = HexFormat.of().formatHex(serde.serialize(record));
            if (!theirs.equals(ours)) throw new AssertionError("Kafka writes " + theirs + " for " + line);
            int partition = partitioner.metadataPartition(record.topicIdPartition());
            if (partition != ourPartition) throw new AssertionError("Kafka chooses partition " + partition + " for " + line);
        }
        if (records == 0) throw new AssertionError("no records were compared");
        System.out.println(records + " records have Kafka's bytes and partition");
    }
}
