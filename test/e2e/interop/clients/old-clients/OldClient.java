import java.util.List;
import java.util.Properties;
import org.apache.kafka.clients.admin.AdminClient;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** OldClient STEP ADDRESS TOPIC; matrix.ts describes the steps. */
public class OldClient {
  public static void main(String[] args) throws Exception {
    var config = new Properties();
    config.put("bootstrap.servers", args[1]);
    switch (args[0]) {
      case "create" -> create(config, args[2]);
      case "produce" -> produce(config, args[2]);
      default -> consume(config, args[2]);
    }
  }

  private static void create(Properties config, String topic) throws Exception {
    try (var admin = AdminClient.create(config)) {
      admin.createTopics(List.of(new NewTopic(topic, 1, (short) 1))).all().get();
    }
  }

  private static void produce(Properties config, String topic) {
    config.put("compression.type", System.getenv().getOrDefault("CODEC", "none"));
    try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
      for (int n = 0; n < 3; n++) producer.send(new ProducerRecord<>(topic, "k" + n, System.getenv("VALUE")));
    }
  }

  private static void consume(Properties config, String topic) throws Exception {
    config.put("group.id", topic);
    config.put("auto.offset.reset", "earliest");
    // The linter compiles this file with Kafka 4, which has no poll(long).
    var poll = KafkaConsumer.class.getMethod("poll", long.class);
    try (var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
      consumer.subscribe(List.of(topic));
      for (int count = 0; count < 3; ) {
        for (var record : (ConsumerRecords<?, ?>) poll.invoke(consumer, 1000L)) {
          System.out.println(record.offset() + " " + record.key() + " " + record.value());
          count++;
        }
      }
      consumer.commitSync();
    }
  }
}
