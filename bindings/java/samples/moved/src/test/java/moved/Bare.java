package moved;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;

import dev.ottla.OttlaBroker;
import dev.ottla.junit.Ottla;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.platform.launcher.core.LauncherConfig;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;
import org.junit.platform.launcher.listeners.TestExecutionSummary;

/** Runs a test with nothing but JUnit and ottla. */
public class Bare implements Runnable {
    /** AdapterTest calls this in another class loader. */
    public Bare() {}

    @Ottla(topics = "orders", partitions = 2, brokerProperties = "auto.create.topics.enable=false")
    static class Plain {
        @Test
        void hasItsTopic(OttlaBroker kafka) {
            assertEquals(2, kafka.applyRetention("orders").partitions().size());
            assertNotEquals(kafka.bootstrapServers(), System.getProperty("spring.embedded.kafka.brokers"));
        }
    }

    @Override
    public void run() { assertEquals(List.of(), failuresOf(Plain.class)); }

    static List<Throwable> failuresOf(Class<?> testClass) {
        var listener = new SummaryGeneratingListener();
        var request = LauncherDiscoveryRequestBuilder.request().selectors(selectClass(testClass))
                .configurationParameter("junit.jupiter.execution.parallel.enabled", "true").build();
        LauncherFactory.create(LauncherConfig.builder().enableTestExecutionListenerAutoRegistration(false).build()).execute(request, listener);
        assertEquals(1, listener.getSummary().getTestsStartedCount());
        return listener.getSummary().getFailures().stream().map(TestExecutionSummary.Failure::getException).toList();
    }
}
