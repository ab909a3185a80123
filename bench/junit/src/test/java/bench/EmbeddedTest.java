package bench;

import org.junit.jupiter.api.BeforeAll;
import org.springframework.kafka.test.EmbeddedKafkaBroker;
import org.springframework.kafka.test.context.EmbeddedKafka;

@EmbeddedKafka(topics = "orders", partitions = 1)
class EmbeddedTest extends RoundTrips {
    @BeforeAll
    static void connect(EmbeddedKafkaBroker kafka) {
        use(kafka.getBrokersAsString());
    }
}
