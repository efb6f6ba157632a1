// Drives KafkaShareConsumer through the features of share groups. It exits with an exception if a check fails.
// It prints "KILL <broker>" when the test has to kill that broker, and continues after a line on its input.
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.consumer.ShareConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

public class ShareConsumers {
  static final Duration POLL = Duration.ofMillis(100);
  static String bootstrap;
  static Admin admin;
  static Producer<String, String> producer;

  public static void main(String[] arguments) throws Exception {
    bootstrap = arguments[0];
    admin = Admin.create(Map.of("bootstrap.servers", bootstrap));
    producer = producer(Map.of());
    // The dead-letter topic has another leader than its source.
    admin.createTopics(List.of(
        new NewTopic("explicit", Map.of(0, List.of(1, 2, 3))),
        new NewTopic("dlq.explicit", Map.of(0, List.of(2, 3, 1))).configs(Map.of("errors.deadletterqueue.group.enable", "true")),
        new NewTopic("committed", 1, (short) 3),
        new NewTopic("failover", Map.of(0, List.of(1, 2, 3), 1, List.of(2, 3, 1), 2, List.of(3, 1, 2))))).all().get();
    configure("explicit", Map.of("errors.deadletterqueue.topic.name", "dlq.explicit",
        "errors.deadletterqueue.copy.record.enable", "true", "penstock.share.retry.backoff.ms", "500"));
    configure("committed", Map.of("share.isolation.level", "read_committed"));
    configure("failover", Map.of());
    explicitAcknowledgement();
    readCommitted();
    failover();
    System.out.println("DONE");
    System.exit(0);
  }

  static void explicitAcknowledgement() throws Exception {
    for (String value : List.of("accept", "release", "reject", "renew")) producer.send(new ProducerRecord<>("explicit", value));
    producer.flush();
    List<String> seen = new ArrayList<>();
    long[] releasedAt = {0};
    try (var consumer = consumer("explicit", "explicit")) {
      pollUntil(consumer, () -> seen.size() == 6, record -> {
        String delivery = record.value() + record.deliveryCount().orElseThrow();
        boolean isFirst = !seen.contains(delivery);
        seen.add(delivery);
        if (delivery.equals("release1")) releasedAt[0] = System.nanoTime();
        if (delivery.equals("release2")) check(System.nanoTime() - releasedAt[0] >= 500_000_000L, "the backoff was skipped");
        consumer.acknowledge(record, switch (delivery) {
          case "release1" -> AcknowledgeType.RELEASE;
          case "reject1" -> AcknowledgeType.REJECT;
          case "renew1" -> isFirst ? AcknowledgeType.RENEW : AcknowledgeType.ACCEPT;
          default -> AcknowledgeType.ACCEPT;
        });
      });
      consumer.commitSync().forEach((partition, failure) -> check(failure.isEmpty(), failure));
    }
    Collections.sort(seen);
    check(seen.equals(List.of("accept1", "reject1", "release1", "release2", "renew1", "renew1")), seen);

    try (var reader = new KafkaConsumer<>(Map.of("bootstrap.servers", bootstrap, "auto.offset.reset", "earliest", "fetch.max.wait.ms", 50),
        new StringDeserializer(), new StringDeserializer())) {
      reader.assign(List.of(new TopicPartition("dlq.explicit", 0)));
      var letter = reader.poll(Duration.ofSeconds(60)).iterator().next();
      List<String> fields = new ArrayList<>(List.of(letter.value()));
      letter.headers().forEach(header -> fields.add(header.key() + "=" + new String(header.value(), StandardCharsets.UTF_8)));
      check(fields.equals(List.of("reject", "__dlq.errors.topic=explicit", "__dlq.errors.partition=0", "__dlq.errors.offset=2",
          "__dlq.errors.group=explicit", "__dlq.errors.delivery.count=1", "__dlq.errors.message=Offset rejected by client.")), fields);
    }
  }

  static void readCommitted() throws Exception {
    try (var transactional = producer(Map.of("transactional.id", "share"))) {
      transactional.initTransactions();
      for (String value : List.of("first", "aborted", "last")) {
        transactional.beginTransaction();
        transactional.send(new ProducerRecord<>("committed", value)).get();
        if (value.equals("aborted")) transactional.abortTransaction();
        else transactional.commitTransaction();
      }
    }
    List<String> seen = new ArrayList<>();
    try (var consumer = consumer("committed", "implicit")) {
      pollUntil(consumer, () -> seen.contains("last"), record -> seen.add(record.value()));
    }
    check(seen.equals(List.of("first", "last")), seen);
  }

  // The kill comes while one consumer holds locks, and takes a partition leader and some coordinators with it.
  static void failover() throws Exception {
    int count = 6000;
    for (int i = 0; i < count; ++i) producer.send(new ProducerRecord<>("failover", i % 3, null, Integer.toString(i)));
    producer.flush();
    Set<String> seen = new HashSet<>();
    try (var consumer = consumer("failover", "implicit")) {
      pollUntil(consumer, () -> seen.size() > count / 3, record -> seen.add(record.value()));
      System.out.println("KILL 1");
      System.in.read();
      for (int i = count; i < 2 * count; ++i) producer.send(new ProducerRecord<>("failover", i % 3, null, Integer.toString(i)));
      pollUntil(consumer, () -> seen.size() == 2 * count, record -> seen.add(record.value()));
    }
  }

  static void configure(String group, Map<String, String> configs) throws Exception {
    Map<String, String> all = new HashMap<>(configs);
    all.put("share.auto.offset.reset", "earliest");
    List<AlterConfigOp> changes = new ArrayList<>();
    all.forEach((key, value) -> changes.add(new AlterConfigOp(new ConfigEntry(key, value), AlterConfigOp.OpType.SET)));
    admin.incrementalAlterConfigs(Map.of(new ConfigResource(ConfigResource.Type.GROUP, group), changes)).all().get();
  }

  static Producer<String, String> producer(Map<String, Object> configs) {
    Map<String, Object> all = new HashMap<>(configs);
    all.put("bootstrap.servers", bootstrap);
    all.put("batch.size", 2000);
    return new KafkaProducer<>(all, new StringSerializer(), new StringSerializer());
  }

  // The group has the name of its topic.
  static ShareConsumer<String, String> consumer(String topic, String mode) {
    var consumer = new KafkaShareConsumer<>(Map.of("bootstrap.servers", bootstrap, "group.id", topic,
        "share.acknowledgement.mode", mode, "fetch.max.wait.ms", 100), new StringDeserializer(), new StringDeserializer());
    consumer.subscribe(List.of(topic));
    return consumer;
  }

  static void pollUntil(ShareConsumer<String, String> consumer, BooleanSupplier isDone, Consumer<ConsumerRecord<String, String>> process) {
    long deadline = System.nanoTime() + Duration.ofSeconds(90).toNanos();
    while (!isDone.getAsBoolean()) {
      check(System.nanoTime() < deadline, "records are missing from " + consumer.subscription());
      consumer.poll(POLL).forEach(process);
    }
  }

  static void check(boolean isTrue, Object what) {
    if (!isTrue) throw new AssertionError(what);
  }
}
