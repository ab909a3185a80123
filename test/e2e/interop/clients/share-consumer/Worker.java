import java.time.Duration;
import java.util.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.serialization.*;

/** Writes records whose values say how to acknowledge them, does so, and prints each delivery. Arguments: BOOTSTRAP NAME. */
public class Worker {
  public static void main(String[] args) {
    String name = args[1];
    // The first member takes a record and leaves without a word. There is only one yet, because the client may fetch ahead.
    write(args[0], name, "ACCEPT");
    try (var consumer = join(args[0], name, "record_limit")) {
      while (poll(consumer).isEmpty()) {}
    }
    write(args[0], name, "REJECT", "aborted", "RELEASE RENEW");
    try (var consumer = join(args[0], name, "batch_optimized")) {
      boolean hasRenewed = false;
      for (int finished = 0; finished < 4; ) {
        for (var record : poll(consumer)) {
          var type = AcknowledgeType.valueOf(record.value());
          if (type == AcknowledgeType.RENEW && hasRenewed) type = AcknowledgeType.ACCEPT;
          consumer.acknowledge(record, type);
          if (type == AcknowledgeType.RENEW) hasRenewed = true;
          else if (type != AcknowledgeType.RELEASE || record.deliveryCount().get() == 3) finished++;
        }
        for (var error : consumer.commitSync().values()) if (error.isPresent()) throw error.get();
      }
    }
  }

  /** Writes each text as one transaction, with a record for each word. */
  static void write(String bootstrap, String name, String... transactions) {
    Map<String, Object> configs = Map.of("bootstrap.servers", bootstrap, "transactional.id", name);
    try (var producer = new KafkaProducer<>(configs, new StringSerializer(), new StringSerializer())) {
      producer.initTransactions();
      for (String values : transactions) {
        producer.beginTransaction();
        for (String value : values.split(" ")) producer.send(new ProducerRecord<>(name, value));
        producer.flush();
        if (values.equals("aborted")) producer.abortTransaction();
        else producer.commitTransaction();
      }
    }
  }

  static KafkaShareConsumer<String, String> join(String bootstrap, String name, String mode) {
    Map<String, Object> configs = Map.of("bootstrap.servers", bootstrap, "group.id", name, "fetch.max.wait.ms", 50,
        "share.acknowledgement.mode", "explicit", "share.acquire.mode", mode, "max.poll.records", 1);
    var consumer = new KafkaShareConsumer<>(configs, new StringDeserializer(), new StringDeserializer());
    consumer.subscribe(List.of(name));
    return consumer;
  }

  static ConsumerRecords<String, String> poll(KafkaShareConsumer<String, String> consumer) {
    var records = consumer.poll(Duration.ofMillis(200));
    for (var record : records) System.out.println(record.value() + " " + record.deliveryCount().get());
    return records;
  }
}
