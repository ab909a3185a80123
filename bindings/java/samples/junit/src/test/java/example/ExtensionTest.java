package example;

import static org.junit.jupiter.api.Assertions.*;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;

import dev.ottla.FaultRule;
import dev.ottla.OttlaBroker;
import dev.ottla.OttlaException;
import dev.ottla.StoredRecord;
import dev.ottla.junit.Ottla;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;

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

    /** Only the next test runs this class. */
    static class Failing extends Base {
        @Test
        void fails() {
            inherited.fault(new FaultRule().api("Produce").topic("orders").error("NOT_ENOUGH_REPLICAS"));
            fail("no order");
        }
    }

    @Test
    void aFailureHasTheWordsOfTheDoctor() {
        var listener = new SummaryGeneratingListener();
        LauncherFactory.create().execute(LauncherDiscoveryRequestBuilder.request().selectors(selectClass(Failing.class)).build(), listener);
        Throwable failure = listener.getSummary().getFailures().get(0).getException();
        assertEquals("no order", failure.getMessage());
        String words = failure.getSuppressed()[0].toString();
        assertTrue(words.startsWith("ottla doctor: ") && words.contains("NOT_ENOUGH_REPLICAS"), words);
        assertEquals("the broker is closed", assertThrows(OttlaException.class, Base.inherited::topics).getMessage());
    }
}
