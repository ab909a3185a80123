import java.io.*;
import java.time.Duration;
import java.util.*;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.*;
import org.apache.kafka.common.utils.internals.Exit;
import org.apache.kafka.tools.TopicCommand;

/** With each properties file: writes a record, reads it, and runs kafka-topics. Prints one line for each file. */
public class Logins {
  public static void main(String[] files) {
    PrintStream results = System.out;
    System.setOut(System.err);
    Exit.setExitProcedure((code, message) -> {
      if (code != 0) throw new IllegalStateException("kafka-topics ended with " + code);
    });
    for (String file : files) {
      try {
        use(file);
        results.println("ok");
      } catch (Exception error) {
        results.println(error.toString().replace('\n', ' '));
      }
    }
    System.exit(0);
  }

  static void use(String file) throws Exception {
    Properties properties = new Properties();
    properties.load(new FileReader(file));
    String name = properties.getProperty("client.id");
    long offset;
    try (var producer = new KafkaProducer<>(properties, new StringSerializer(), new StringSerializer())) {
      offset = producer.send(new ProducerRecord<>("orders", name)).get().offset();
    }
    try (var consumer = new KafkaConsumer<>(properties, new StringDeserializer(), new StringDeserializer())) {
      var partition = new TopicPartition("orders", 0);
      consumer.assign(List.of(partition));
      consumer.seek(partition, offset);
      String read = consumer.poll(Duration.ofSeconds(30)).iterator().next().value();
      if (!read.equals(name)) throw new IllegalStateException("read " + read);
    }
    String address = properties.getProperty("bootstrap.servers");
    TopicCommand.main("--bootstrap-server", address, "--command-config", file, "--list");
  }
}
