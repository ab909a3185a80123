package moved;

import static moved.Clients.*;
import static org.junit.jupiter.api.Assertions.*;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.InvalidTopicException;
import org.apache.kafka.common.errors.TopicExistsException;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.springframework.kafka.test.EmbeddedKafkaBroker;
import org.springframework.kafka.test.utils.KafkaTestUtils;

/** Tests of each method of EmbeddedKafkaBroker, without a Spring context. They know nothing of ottla. */
abstract class WithoutContext {
    private static EmbeddedKafkaBroker ofClass;
    private final EmbeddedKafkaBroker broker;

    WithoutContext(EmbeddedKafkaBroker broker) { this.broker = broker; }

    @BeforeAll
    static void addTopicOfClass(EmbeddedKafkaBroker broker) {
        ofClass = broker;
        broker.addTopics("of-class");
    }

    @Test
    void isTheSameInEachParameter(EmbeddedKafkaBroker parameter) {
        assertSame(broker, parameter);
        assertSame(broker, ofClass);
    }

    @Test
    void setsTheSystemProperties() {
        assertEquals(broker.getBrokersAsString(), System.getProperty("spring.embedded.kafka.brokers"));
        assertEquals(broker.getBrokersAsString(), System.getProperty("spring.kafka.bootstrap-servers"));
    }

    @Test
    void hasTheTopicsOfTheAnnotationAndOfTheClass() throws Exception {
        assertTrue(broker.getTopics().containsAll(Set.of("first", "second", "of-class")), broker.getTopics().toString());
        assertEquals(3, broker.getPartitionsPerTopic());
        assertEquals(3, partitions(broker, "first"));
        assertEquals(3, partitions(broker, "of-class"));
        assertEquals("5", brokerProperty(broker, "num.partitions"));
    }

    @Test
    void addsTopicsWithTheirShape() throws Exception {
        try (var admin = admin(broker)) {
            int node = admin.describeCluster().nodes().get().iterator().next().id();
            broker.addTopics(new NewTopic("shaped", 4, (short) 1).configs(Map.of("retention.ms", "123456")),
                    new NewTopic("placed", Map.of(0, List.of(node))));
            assertEquals(4, partitions(broker, "shaped"));
            assertEquals(1, partitions(broker, "placed"));
            assertEquals("123456", config(admin, new ConfigResource(ConfigResource.Type.TOPIC, "shaped"), "retention.ms"));
        }
        assertTrue(broker.getTopics().containsAll(Set.of("shaped", "placed")));
    }

    @Test
    void rejectsATopicThatExists() {
        Throwable failure = assertThrows(KafkaException.class, () -> broker.addTopics("first"));
        assertInstanceOf(TopicExistsException.class, assertInstanceOf(ExecutionException.class, failure.getCause()).getCause());
        failure = assertThrows(IllegalArgumentException.class, () -> broker.addTopics(new NewTopic("first", 1, (short) 1)));
        assertTrue(failure.getMessage().contains("topic already exists"), failure.getMessage());
    }

    @Test
    void givesAResultForEachTopic() {
        Map<String, Exception> results = broker.addTopicsWithResults("second", "new");
        assertEquals(Set.of("second", "new"), results.keySet());
        assertNull(results.get("new"));
        assertInstanceOf(TopicExistsException.class, results.get("second").getCause());
    }

    @Test
    void readsFromTheBeginning() throws Exception {
        send(broker, "first", "tea");
        try (var consumer = consumer(broker)) {
            broker.consumeFromAnEmbeddedTopic(consumer, "first");
            assertEquals("tea", next(consumer, "first"));
            assertEquals(1, KafkaTestUtils.getEndOffsets(consumer, "first").values().stream().mapToLong(end -> end).sum());
        }
    }

    @Test
    void readsFromTheEnd() throws Exception {
        send(broker, "second", "old");
        try (var consumer = consumer(broker)) {
            broker.consumeFromAnEmbeddedTopic(consumer, true, "second");
            finishSeek(consumer);
            send(broker, "second", "new");
            assertEquals("new", next(consumer, "second"));
        }
    }

    @Test
    void subscribesToSomeTopicsOrToAll() {
        try (var some = consumer(broker); var all = consumer(broker)) {
            broker.consumeFromEmbeddedTopics(some, "first", "of-class");
            assertEquals(6, some.assignment().size());
            broker.consumeFromAllEmbeddedTopics(all);
            assertEquals(broker.getTopics(), all.subscription());
            assertFalse(all.assignment().isEmpty());
            Throwable failure = assertThrows(IllegalStateException.class, () -> broker.consumeFromEmbeddedTopics(some, "first", "unknown"));
            assertTrue(failure.getMessage().matches(".*\\[unknown].*are not in embedded topic list.*"), failure.getMessage());
        }
    }

    @Test
    void goesOnAfterCallsThatComeTooLate() {
        String address = broker.getBrokersAsString();
        assertSame(broker, broker.brokerProperties(Map.of("num.partitions", "9")).brokerListProperty("late"));
        broker.afterPropertiesSet();
        assertEquals(address, broker.getBrokersAsString());
    }

    @Nested
    class Inner {
        private final EmbeddedKafkaBroker parameter;

        Inner(EmbeddedKafkaBroker parameter) { this.parameter = parameter; }

        @Test
        void sharesTheBroker() {
            assertSame(broker, parameter);
            assertEquals(parameter.getBrokersAsString(), System.getProperty("spring.embedded.kafka.brokers"));
        }

        /** These names stay in the list of Spring's broker, so this test comes after the one that subscribes to all. */
        @Test
        void rejectsImpossibleTopics() {
            assertThrows(IllegalArgumentException.class, () -> broker.addTopics(new NewTopic("copied", 1, (short) 2)));
            assertInstanceOf(InvalidTopicException.class, broker.addTopicsWithResults(new NewTopic("no name", 1, (short) 1)).get("no name").getCause());
        }
    }
}
