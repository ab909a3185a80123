import java.time.Duration;
import java.util.*;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.*;
import org.apache.kafka.streams.*;
import org.apache.kafka.streams.errors.StreamsUncaughtExceptionHandler.StreamThreadExceptionResponse;
import org.apache.kafka.streams.kstream.*;

/**
 * Counts the words of the topic `lines` with exactly_once_v2: one application in each group protocol, with two instances each.
 * It also writes the lines, and prints `sent WORD` for each acknowledged word and `PROTOCOL WORD COUNT` for each committed count.
 * Arguments: bootstrap servers, a directory for state. Commands on stdin: replace, query, finish, close.
 */
public class WordCount {
  static final List<String> PROTOCOLS = List.of("classic", "streams");
  static final int WORDS = 20;
  static final Map<String, KafkaStreams> instances = new ConcurrentHashMap<>();
  static volatile boolean isSending = true;
  static String bootstrap;
  static String directory;

  public static void main(String[] args) throws Exception {
    bootstrap = args[0];
    directory = args[1];
    Thread.setDefaultUncaughtExceptionHandler((thread, error) -> fail(error));
    for (String protocol : PROTOCOLS) for (int port = 1; port <= 2; port++) start(protocol, port);
    Thread sender = new Thread(WordCount::sendLines);
    sender.start();
    new Thread(WordCount::printCounts).start();
    for (Scanner commands = new Scanner(System.in); commands.hasNextLine(); ) {
      String command = commands.nextLine();
      switch (command) {
        case "replace" -> {
          // The new instance has an empty directory, so it reads its state from the changelog.
          for (String protocol : PROTOCOLS) {
            close(protocol + 1);
            start(protocol, 3);
          }
        }
        case "query" -> printPorts();
        case "finish" -> {
          isSending = false;
          sender.join();
        }
        case "close" -> instances.keySet().forEach(WordCount::close);
        default -> throw new IllegalArgumentException(command);
      }
      System.out.println("done " + command);
    }
    Runtime.getRuntime().halt(0);
  }

  static void start(String protocol, int port) {
    StreamsBuilder builder = new StreamsBuilder();
    builder.<String, String>stream("lines")
        .flatMapValues(line -> List.of(line.split(" ")))
        .groupBy((key, word) -> word)
        .count(Materialized.as("counts"))
        .toStream()
        .to(protocol, Produced.valueSerde(Serdes.Long()));
    Properties config = new Properties();
    config.put("bootstrap.servers", bootstrap);
    config.put("application.id", protocol);
    config.put("group.protocol", protocol);
    config.put("processing.guarantee", "exactly_once_v2");
    config.put("replication.factor", 3);
    config.put("application.server", "localhost:" + port);
    config.put("state.dir", directory + "/" + protocol + port);
    config.put("default.key.serde", Serdes.StringSerde.class);
    config.put("default.value.serde", Serdes.StringSerde.class);
    // Without a cache, every word gives one count.
    config.put("statestore.cache.max.bytes", 0);
    config.put("commit.interval.ms", 300);
    if (protocol.equals("classic")) {
      config.put("heartbeat.interval.ms", 500);
      config.put("num.standby.replicas", 1);
    }
    KafkaStreams streams = new KafkaStreams(builder.build(), config);
    streams.setUncaughtExceptionHandler(error -> {
      fail(error);
      return StreamThreadExceptionResponse.SHUTDOWN_CLIENT;
    });
    instances.put(protocol + port, streams);
    streams.start();
  }

  static void close(String name) {
    instances.remove(name).close(CloseOptions.groupMembershipOperation(CloseOptions.GroupMembershipOperation.LEAVE_GROUP));
  }

  /** Prints the ports of the instances that have the state of a word, as interactive queries find them. */
  static void printPorts() {
    KeyQueryMetadata found = instances.get("streams2").queryMetadataForKey("counts", "w0", new StringSerializer());
    if (found == null) return;
    Set<Integer> ports = new TreeSet<>(Set.of(found.activeHost().port()));
    found.standbyHosts().forEach(host -> ports.add(host.port()));
    System.out.println("ports " + ports);
  }

  static void sendLines() {
    Random random = new Random(1);
    try (var producer = new KafkaProducer<>(Map.<String, Object>of("bootstrap.servers", bootstrap), new StringSerializer(), new StringSerializer())) {
      for (int i = 0; isSending; i++) {
        List<String> words = random.ints(5, 0, WORDS).mapToObj(number -> "w" + number).toList();
        producer.send(new ProducerRecord<>("lines", "line" + i, String.join(" ", words)), (metadata, error) -> {
          if (error != null) fail(error);
          words.forEach(word -> System.out.println("sent " + word));
        });
        Thread.sleep(40);
      }
    } catch (InterruptedException error) {
      fail(error);
    }
  }

  static void printCounts() {
    Map<String, Object> config =
        Map.of("bootstrap.servers", bootstrap, "isolation.level", "read_committed", "auto.offset.reset", "earliest");
    var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new LongDeserializer());
    consumer.assign(PROTOCOLS.stream()
        .flatMap(topic -> consumer.partitionsFor(topic).stream())
        .map(info -> new TopicPartition(info.topic(), info.partition()))
        .toList());
    while (true) {
      for (var record : consumer.poll(Duration.ofSeconds(1))) {
        System.out.println(record.topic() + " " + record.key() + " " + record.value());
      }
    }
  }

  static void fail(Throwable error) {
    error.printStackTrace();
    Runtime.getRuntime().halt(1);
  }
}
