import java.time.Duration;
import java.util.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.*;
import org.apache.kafka.common.serialization.*;

/** The story of transactions.test.ts with the Java client. */
public class Transactions {
  static KafkaProducer<String, String> producer(String bootstrap, String name) {
    Map<String, Object> config = Map.of("bootstrap.servers", bootstrap, "transactional.id", name);
    var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
    producer.initTransactions();
    return producer;
  }

  static void begin(KafkaProducer<String, String> producer, String name, String value) {
    producer.beginTransaction();
    for (int partition = 0; partition < 3; partition++) producer.send(new ProducerRecord<>(name, partition, null, value));
    producer.flush();
  }

  public static void main(String[] args) {
    String bootstrap = args[0], name = args[1];
    var first = producer(bootstrap, name);
    begin(first, name, "committed");
    first.commitTransaction();
    begin(first, name, "aborted");
    first.abortTransaction();
    begin(first, name, "fenced");
    var second = producer(bootstrap, name);
    try {
      first.commitTransaction();
    } catch (KafkaException error) {
      System.out.println("rejected");
    }
    begin(second, name, "last");
    second.commitTransaction();

    Map<String, Object> config = Map.of("bootstrap.servers", bootstrap, "group.id", name, "group.protocol", "consumer",
        "isolation.level", "read_committed", "auto.offset.reset", "earliest", "enable.auto.commit", false);
    try (var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
      consumer.subscribe(List.of(name));
      var values = new ArrayList<String>();
      while (Collections.frequency(values, "last") < 3) {
        consumer.poll(Duration.ofMillis(100)).forEach(record -> values.add(record.value()));
      }
      values.forEach(System.out::println);
      for (int offset = 1; offset <= 2; offset++) {
        second.beginTransaction();
        second.sendOffsetsToTransaction(Map.of(new TopicPartition(name, 0), new OffsetAndMetadata(offset)), consumer.groupMetadata());
        if (offset == 1) second.commitTransaction();
        else second.abortTransaction();
      }
    }
  }
}
