import java.time.Duration;
import java.util.*;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;

/** Member PROTOCOL BOOTSTRAP GROUP: the members of a group with the Java client. clients.ts describes the input and output. */
public class Member {
  static final CompletableFuture<Void> released = new CompletableFuture<>();

  static void consume(String name, String protocol, String bootstrap, String group) {
    Map<String, Object> config = Map.of("bootstrap.servers", bootstrap, "client.id", name, "group.id", group,
        "group.protocol", protocol, "auto.offset.reset", "earliest", "enable.auto.commit", false, "max.poll.records", 1);
    try (var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
      consumer.subscribe(List.of(group), new ConsumerRebalanceListener() {
        public void onPartitionsAssigned(Collection<TopicPartition> partitions) {}

        public void onPartitionsRevoked(Collection<TopicPartition> partitions) {}

        public void onPartitionsLost(Collection<TopicPartition> partitions) {
          System.out.println(name + " lost " + partitions.size());
        }
      });
      while (true) {
        var records = consumer.poll(Duration.ofSeconds(1));
        for (var record : records) {
          System.out.println(name + " record " + record.value());
          if (record.value().equals("slow")) released.join();
          try {
            consumer.commitSync(records.nextOffsets());
            System.out.println(name + " committed");
          } catch (KafkaException error) {
            System.out.println(name + " failed " + error.getClass().getSimpleName());
          }
        }
      }
    }
  }

  public static void main(String[] args) {
    for (var lines = new Scanner(System.in); lines.hasNextLine(); ) {
      String[] words = lines.nextLine().split(" ");
      if (words[0].equals("join")) new Thread(() -> consume(words[1], args[0], args[1], args[2])).start();
      else released.complete(null);
    }
    System.exit(0);
  }
}
