import java.time.Duration;
import java.util.function.Supplier;
import org.testcontainers.containers.GenericContainer;
import org.testcontainers.kafka.ConfluentKafkaContainer;
import org.testcontainers.kafka.KafkaContainer;
import org.testcontainers.utility.DockerImageName;

/** Starts the image with each of the three classes of Testcontainers for Java. */
public final class Modules {
  @SuppressWarnings("deprecation")
  public static void main(String[] args) throws Exception {
    var image = DockerImageName.parse("ottla:" + System.getenv("PINNED_TAG"));
    var asConfluent = image.asCompatibleSubstituteFor("confluentinc/cp-kafka");
    var apache = new KafkaContainer(image.asCompatibleSubstituteFor("apache/kafka"));
    check(apache, apache::getBootstrapServers);
    var confluent = new ConfluentKafkaContainer(asConfluent);
    check(confluent, confluent::getBootstrapServers);
    var withZooKeeper = new org.testcontainers.containers.KafkaContainer(asConfluent);
    check(withZooKeeper, withZooKeeper::getBootstrapServers);
    var withKraft = new org.testcontainers.containers.KafkaContainer(asConfluent).withKraft();
    check(withKraft, withKraft::getBootstrapServers);
  }

  private static void check(GenericContainer<?> container, Supplier<String> address) throws Exception {
    try (container) {
      container.withStartupTimeout(Duration.ofSeconds(400));
      container.start();
      if (new ProcessBuilder("../round-trip", address.get()).inheritIO().start().waitFor() != 0) {
        throw new AssertionError(container.getLogs());
      }
    }
  }
}
