import java.time.Duration;
import java.util.*;
import java.util.concurrent.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.*;

/**
 * Clients to which something happens. The program prints what they see. Arguments: BOOTSTRAP TIMEOUT_MS. After a line `at POINT`, it
 * waits for a line on stdin. The topic `one` has one partition.
 */
public class Victims {
  static final StringDeserializer TEXT = new StringDeserializer();
  static final Duration POLL = Duration.ofMillis(50);
  static String bootstrap;

  /** A consumer that polls in a thread of its own, and keeps its callbacks. */
  static class Member implements ConsumerRebalanceListener {
    final String group;
    final BlockingQueue<String> callbacks = new LinkedBlockingQueue<>();
    volatile boolean isLeaving;

    Member(String group, String topic, Map<String, Object> own) {
      this.group = group;
      Map<String, Object> configs = new HashMap<>(Map.of("bootstrap.servers", bootstrap, "group.id", group, "enable.auto.commit", false));
      configs.putAll(own);
      var consumer = new KafkaConsumer<>(configs, TEXT, TEXT);
      consumer.subscribe(List.of(topic), this);
      new Thread(() -> {
        while (!isLeaving) consumer.poll(POLL);
        consumer.close(CloseOptions.groupMembershipOperation(CloseOptions.GroupMembershipOperation.LEAVE_GROUP));
      }).start();
    }

    void note(String callback, Collection<TopicPartition> partitions) {
      if (!partitions.isEmpty()) callbacks.add(callback + " " + partitions);
    }

    public void onPartitionsAssigned(Collection<TopicPartition> partitions) { note("assigned", partitions); }
    public void onPartitionsRevoked(Collection<TopicPartition> partitions) { note("revoked", partitions); }
    public void onPartitionsLost(Collection<TopicPartition> partitions) { note("lost", partitions); }

    void printNext(int count) throws InterruptedException {
      for (int i = 0; i < count; i++) System.out.println(group + ": " + callbacks.take());
    }
  }

  static Map<String, Object> classic(int sessionMs, String instanceId) {
    Map<String, Object> configs = new HashMap<>(Map.of("session.timeout.ms", sessionMs, "heartbeat.interval.ms", 200));
    if (instanceId != null) configs.put("group.instance.id", instanceId);
    return configs;
  }

  /** The range assignor gives the only partition to the first instance id. */
  static Map<String, Object> modern(String instanceId) {
    return Map.of("group.protocol", "consumer", "group.remote.assignor", "range", "group.instance.id", instanceId);
  }

  static Scanner steps = new Scanner(System.in);

  /** Tells the test that it may cause the next thing, and returns its answer. */
  static String pause(String point) {
    System.out.println("at " + point);
    return steps.nextLine();
  }

  public static void main(String[] args) {
    bootstrap = args[0];
    try {
      rebalances();
      timeouts(Integer.parseInt(args[1]));
      System.out.println("at end");
    } catch (Exception error) {
      error.printStackTrace();
    }
    Runtime.getRuntime().halt(0);
  }

  static void rebalances() throws Exception {
    var eager = new Member("moving-classic", "one", classic(300_000, null));
    var modern = new Member("moving-consumer", "one", modern("b"));
    for (var member : List.of(eager, modern)) member.printNext(1);
    if (pause("rebalance").equals("others come")) {
      new Member("moving-classic", "none", classic(300_000, null));
      var visitor = new Member("moving-consumer", "one", modern("a"));
      visitor.callbacks.take();
      visitor.isLeaving = true;
    }
    for (var member : List.of(eager, modern)) member.printNext(2);
  }

  static void timeouts(int timeoutMs) throws Exception {
    var members = List.of(
        new Member("dying-classic", "one", classic(timeoutMs, null)),
        new Member("dying-static", "one", classic(timeoutMs, "a")),
        new Member("dying-consumer", "one", Map.of("group.protocol", "consumer")));
    var producer = new KafkaProducer<>(
        Map.<String, Object>of("bootstrap.servers", bootstrap, "transactional.id", "pay", "transaction.timeout.ms", timeoutMs),
        new StringSerializer(), new StringSerializer());
    producer.initTransactions();
    for (var member : members) member.printNext(1);
    producer.beginTransaction();
    producer.send(new ProducerRecord<>("pay", "late")).get();
    pause("timeouts");
    for (var member : members) member.printNext(2);
    try {
      producer.commitTransaction();
      System.out.println("pay: committed");
    } catch (Exception error) {
      System.out.println("pay: " + error.getClass().getSimpleName());
    }
  }
}
