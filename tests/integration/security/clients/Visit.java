import java.io.*;
import java.time.Duration;
import java.util.*;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.*;

/** For each file of properties: writes a record and reads it back. One line each: "in", or why not. */
public class Visit {
  static void visit(Properties properties) throws Exception {
    try (var producer = new KafkaProducer<>(properties, new StringSerializer(), new StringSerializer());
        var consumer = new KafkaConsumer<>(properties, new StringDeserializer(), new StringDeserializer())) {
      long offset = producer.send(new ProducerRecord<>("test", "hello")).get().offset();
      consumer.assign(List.of(new TopicPartition("test", 0)));
      consumer.seek(new TopicPartition("test", 0), offset);
      consumer.poll(Duration.ofSeconds(60)).iterator().next();
    }
  }

  public static void main(String[] files) throws Exception {
    for (String file : files) {
      var properties = new Properties();
      properties.load(new FileReader(file));
      System.setProperty("org.apache.kafka.sasl.oauthbearer.allowed.urls", properties.getProperty("sasl.oauthbearer.token.endpoint.url", ""));
      try {
        visit(properties);
        System.out.println("in");
      } catch (Exception refused) {
        System.out.println(refused + " " + refused.getCause());
      }
    }
  }
}
