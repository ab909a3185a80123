package example;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.ottla.OttlaBroker;
import dev.ottla.StoredRecord;
import dev.ottla.junit.Ottla;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.springframework.boot.test.context.SpringBootTest;

/** Goal: classes that run in parallel on one cached context see only their own topics, and no work of the listener for another test. */
@Execution(ExecutionMode.CONCURRENT)
class SharingTest {
    @SpringBootTest
    @Ottla(topics = {"orders", "invoices"})
    abstract static class Base {
        @BeforeAll
        static void createTopicOfClass(OttlaBroker kafka, TestInfo test) {
            kafka.createTopic(test.getTestClass().orElseThrow().getSimpleName());
        }

        @RepeatedTest(3)
        void waitsForOnlyOneOfManyInvoices(OttlaBroker kafka, TestInfo test) {
            assertEquals(Set.of("orders", "invoices", getClass().getSimpleName()), Set.copyOf(kafka.topics()));
            String order = getClass().getSimpleName() + test.getDisplayName();
            kafka.createTopic("of-test");
            kafka.produce("orders", order, order, order, order, order, order, order, order);
            List<StoredRecord> invoices = kafka.waitForRecords("invoices", 1, Duration.ofMinutes(1));
            assertEquals(List.of("invoice for " + order), invoices.stream().map(StoredRecord::value).distinct().toList());
        }
    }

    @Nested
    class First extends Base {}

    @Nested
    class Second extends Base {}
}
