import java.time.Duration;
import java.util.*;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.*;

/** The application of six-tests.test.ts with the Java client. */
public class App {
  static volatile boolean isLeaving;

  static void send(String bootstrap, String topic, String value, String kind) throws InterruptedException {
    Map<String, Object> config =
        Map.of("bootstrap.servers", bootstrap, "client.id", "app", "enable.idempotence", kind.equals("idempotent"));
    try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
      producer.send(new ProducerRecord<>(topic, value)).get();
      System.out.println("sent");
    } catch (ExecutionException rejected) {
      System.out.println("failed");
    }
  }

  static void consume(String bootstrap, String group, String topic) {
    Map<String, Object> config = Map.of("bootstrap.servers", bootstrap, "client.id", "app", "group.id", group,
        "auto.offset.reset", "earliest", "auto.commit.interval.ms", 50, "fetch.max.wait.ms", 50,
        "heartbeat.interval.ms", 100, "session.timeout.ms", 300_000);
    try (var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
      consumer.subscribe(List.of(topic), new ConsumerRebalanceListener() {
        public void onPartitionsRevoked(Collection<TopicPartition> partitions) {}

        public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
          System.out.println("assigned");
        }
      });
      while (!isLeaving) {
        for (var record : consumer.poll(Duration.ofMillis(50))) System.out.println("record " + record.value());
      }
    }
    isLeaving = false;
    System.out.println("left");
  }

  public static void main(String[] args) throws InterruptedException {
    for (var lines = new Scanner(System.in); lines.hasNextLine(); ) {
      String[] words = lines.nextLine().split(" ");
      switch (words[0]) {
        case "send" -> send(args[0], words[1], words[2], words[3]);
        case "join" -> new Thread(() -> consume(args[0], words[1], words[2])).start();
        default -> isLeaving = true;
      }
    }
    System.exit(0);
  }
}
