package moved;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.ottla.junit.Ottla;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.RepeatedTest;
import org.springframework.kafka.test.EmbeddedKafkaBroker;

/** Goal: with the two defaults of {@code @EmbeddedKafka}, a class keeps its records. */
@Ottla(topics = "orders", partitions = 2, clear = false)
class OrdersTest {
    @BeforeAll
    static void order(EmbeddedKafkaBroker broker) throws Exception {
        Clients.send(broker, "orders", "tea");
    }

    @RepeatedTest(2)
    void findsTheOrder(EmbeddedKafkaBroker broker) {
        try (var consumer = Clients.consumer(broker)) {
            broker.consumeFromAllEmbeddedTopics(consumer, false);
            assertEquals(2, consumer.assignment().size());
            assertEquals("tea", Clients.next(consumer, "orders"));
        }
    }
}
