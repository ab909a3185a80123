package example;

import static org.junit.jupiter.api.Assertions.*;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;

import dev.ottla.FaultRule;
import dev.ottla.OttlaBroker;
import dev.ottla.OttlaException;
import dev.ottla.StoredRecord;
import dev.ottla.junit.Ottla;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.*;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;
import org.junit.platform.launcher.listeners.TestExecutionSummary;

/** Goal: the annotation injects its broker everywhere, clears it for each test, also for parallel ones, and explains failures. */
@Execution(ExecutionMode.CONCURRENT)
@Ottla(topics = "orders", seed = "src/test/resources/kafka.yaml")
class ExtensionTest {
    private static OttlaBroker ofClass;
    private final OttlaBroker ofConstructor;
    private OttlaBroker kafka;

    ExtensionTest(OttlaBroker ofConstructor) {
        this.ofConstructor = ofConstructor;
    }

    @BeforeAll
    static void injectsBeforeAll(OttlaBroker parameter) {
        assertSame(ofClass, parameter);
    }

    @RepeatedTest(6)
    void eachTestStartsWithTheSeed() {
        assertSame(kafka, ofConstructor);
        assertEquals(List.of(), kafka.faults());
        kafka.fault(new FaultRule().api("Produce"));
        kafka.produce("orders", "mine");
        kafka.produce("menu", "black");
        assertEquals(1, kafka.records("orders").size());
        assertEquals(List.of("green", "black"), kafka.records("menu").stream().map(StoredRecord::value).toList());
    }

    @Nested
    class Inner {
        @Test
        void sharesTheBroker(OttlaBroker parameter) {
            assertSame(ofClass, parameter);
            assertEquals(List.of(), parameter.records("orders"));
        }
    }

    @Nested
    @Ottla(topics = "other", config = "num.partitions=4", clear = false)
    class WithItsOwn {
        @BeforeAll
        static void write(OttlaBroker own) {
            own.produce("other", "kept");
        }

        @Test
        void hasAnotherBroker() {
            assertEquals(List.of("other"), kafka.topics());
            assertEquals(1, kafka.records("other").size());
            assertEquals(4, kafka.applyRetention("other").partitions().size());
        }
    }

    @Ottla(topics = "orders")
    abstract static class Base {
        static OttlaBroker inherited;
    }

    /** Only the tests below run these classes. */
    static class Failing extends Base {
        @Test
        void fails() {
            inherited.fault(new FaultRule().api("Produce").topic("orders").error("NOT_ENOUGH_REPLICAS"));
            fail("no order");
        }
    }

    @Test
    void aFailureHasTheWordsOfTheDoctor() {
        Throwable failure = run(Failing.class).getFailures().get(0).getException();
        assertEquals("no order", failure.getMessage());
        String words = failure.getSuppressed()[0].toString();
        assertTrue(words.startsWith("ottla doctor: ") && words.contains("NOT_ENOUGH_REPLICAS"), words);
        assertEquals("the broker is closed", assertThrows(OttlaException.class, Base.inherited::topics).getMessage());
    }

    @Ottla(topics = "quiet")
    static class FailingAmongGroups {
        private final List<KafkaConsumer<String, String>> consumers = new ArrayList<>();

        @Test
        void fails(OttlaBroker kafka) {
            for (int n = 0; n < 4; n++) {
                Map<String, Object> settings = Map.of("bootstrap.servers", kafka.bootstrapServers(), "group.id", "g" + n);
                var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
                consumers.add(consumer);
                consumer.subscribe(List.of("quiet"));
                while (consumer.assignment().isEmpty()) consumer.poll(Duration.ofMillis(10));
            }
            kafka.produce("orders", "tea");
            kafka.seed(Map.of("groups", List.of(Map.of("id", "billing", "offsets", Map.of("orders", 0)))));
            fail("no bill");
        }

        @AfterEach
        void close() {
            consumers.forEach(KafkaConsumer::close);
        }
    }

    @Test
    void problemsComeBeforeAFewNotesOnHealthyGroups() {
        Throwable failure = run(FailingAmongGroups.class).getFailures().get(0).getException();
        assertEquals("no bill", failure.getMessage());
        String healthy = "note: Group g\\d is caught up\\.";
        assertLinesMatch(
                List.of("ottla doctor: warning: Group billing has no active members\\. Lag: 1.*",
                        healthy, healthy, healthy, "note: doctor() has the notes on 1 more of the groups."),
                failure.getSuppressed()[0].toString().lines().toList());
    }

    static TestExecutionSummary run(Class<?> testClass) {
        var listener = new SummaryGeneratingListener();
        LauncherFactory.create().execute(LauncherDiscoveryRequestBuilder.request().selectors(selectClass(testClass)).build(), listener);
        return listener.getSummary();
    }

    @Ottla
    @Execution(ExecutionMode.CONCURRENT)
    @ParameterizedClass
    @ValueSource(strings = {"tea", "cake", "milk"})
    static class Parameterized {
        static final Set<OttlaBroker> BROKERS = ConcurrentHashMap.newKeySet();
        private final String goods;

        Parameterized(String goods, OttlaBroker kafka) {
            this.goods = goods;
            BROKERS.add(kafka);
            assertTrue(kafka.createTopic(goods));
        }

        @BeforeAll
        static void createTopic(OttlaBroker kafka) {
            kafka.createTopic("orders");
        }

        @Test
        void seesTheTopicOfItsClass(OttlaBroker kafka) {
            assertEquals(Set.of("orders", goods), Set.copyOf(kafka.topics()));
        }

        @Test
        @Disabled("JUnit builds an instance also for this test")
        void isSkipped() {}
    }

    @Test
    void aParameterizedClassHasOneBrokerWhichEnds() {
        TestExecutionSummary summary = run(Parameterized.class);
        assertEquals(List.of(), summary.getFailures().stream().map(TestExecutionSummary.Failure::getException).toList());
        assertEquals(3, summary.getTestsSucceededCount());
        assertEquals(List.of(true), Parameterized.BROKERS.stream().map(OttlaBroker::isClosed).toList());
    }

    @Ottla
    @TestInstance(TestInstance.Lifecycle.PER_CLASS)
    static class Broken {
        static OttlaBroker started;

        Broken(OttlaBroker kafka) {
            started = kafka;
            throw new IllegalStateException("no instance");
        }

        @Test
        void neverRuns() {}
    }

    @Test
    void theBrokerOfAFailedConstructorEnds() {
        assertEquals("no instance", run(Broken.class).getFailures().get(0).getException().getMessage());
        assertTrue(Broken.started.isClosed());
    }

    @Ottla(untouched = "mirror")
    static class WithoutSpring {
        @Test
        void neverRuns() {}
    }

    @Test
    void rejectsAnOptionOfSpring() {
        assertEquals("untouched of @Ottla has an effect only in a Spring test", run(WithoutSpring.class).getFailures().get(0).getException().getMessage());
    }
}
