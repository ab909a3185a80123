import dev.ottla.Ottla;
import dev.ottla.OttlaBroker;
import java.time.Duration;

/** Writes and reads a record with nothing but the jar and the Node in PATH. */
final class MainJob {
    private MainJob() {}

    public static void main(String[] args) {
        try (OttlaBroker kafka = Ottla.builder().topics("orders").start()) {
            kafka.produce("orders", "two apples");
            System.out.println(kafka.waitForRecords("orders", 1, Duration.ofMinutes(1)).get(0).value());
        }
    }
}
