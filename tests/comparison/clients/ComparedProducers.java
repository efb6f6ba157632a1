import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.serialization.StringSerializer;

// Runs Java producers. tests/comparison/client_process.py describes the input and the output.
public class ComparedProducers {
    private final KafkaProducer<String, byte[]> producer;
    private final Executor thread = Executors.newSingleThreadExecutor();

    private ComparedProducers(String bootstrap, String acks) {
        producer = new KafkaProducer<>(
            Map.of("bootstrap.servers", bootstrap, "acks", acks), new StringSerializer(), new ByteArraySerializer());
    }

    private void send(String topic, int partition, String key, int size) {
        thread.execute(() -> producer.send(new ProducerRecord<>(topic, partition, key, new byte[size]),
            (metadata, error) -> System.out.println(key + " " + (error == null ? "ok" : error.getClass().getSimpleName()))));
    }

    public static void main(String[] arguments) {
        Map<String, ComparedProducers> producers = new HashMap<>();
        new BufferedReader(new InputStreamReader(System.in)).lines().map(line -> line.split(" ")).forEach(words ->
            producers.computeIfAbsent(words[0], name -> new ComparedProducers(arguments[0], words[1]))
                .send(words[2], Integer.parseInt(words[3]), words[4], Integer.parseInt(words[5])));
        System.exit(0);
    }
}
