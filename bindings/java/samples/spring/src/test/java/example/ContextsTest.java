package example;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.ottla.GroupExpectation;
import dev.ottla.OttlaBroker;
import dev.ottla.OttlaException;
import dev.ottla.StoredRecord;
import dev.ottla.junit.Ottla;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.ClassOrderer;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestClassOrder;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.TestPropertySource;

/** Goal: each context has a broker of its own, which lives as long as the context, also while that is cached. */
@TestClassOrder(ClassOrderer.OrderAnnotation.class)
class ContextsTest {
    private static final Duration PATIENCE = Duration.ofMinutes(1);
    private static OttlaBroker cached;
    private static OttlaBroker dirtied;

    @SpringBootTest
    @Ottla(topics = {"orders", "invoices"})
    abstract static class Base {
        OttlaBroker kafka;
        @Value("${spring.kafka.bootstrap-servers}")
        String address;

        void bill(String order) {
            assertEquals(kafka.bootstrapServers(), address);
            kafka.produce("orders", order);
            kafka.waitForRecords("invoices", 1, PATIENCE);
            kafka.waitForGroup("billing", new GroupExpectation().members(1).lag(0).timeout(PATIENCE));
            assertEquals(List.of("invoice for " + order), kafka.records("invoices").stream().map(StoredRecord::value).toList());
        }
    }

    @Nested
    @Order(1)
    class First extends Base {
        @RepeatedTest(2)
        void isClearedUnderARunningListener(@Autowired OttlaBroker bean) {
            assertSame(kafka, bean);
            cached = kafka;
            bill("tea");
        }
    }

    @Nested
    @Order(2)
    @DirtiesContext
    @Ottla(topics = {"orders", "invoices"}, users = "alice:secret", tls = true)
    @TestPropertySource(properties = "spring.kafka.consumer.bootstrap-servers=not-an-address")
    class Secured extends Base {
        @Test
        void getsAnotherBrokerAndItsLogin() {
            assertNotEquals(cached.clusterId(), kafka.clusterId());
            dirtied = kafka;
            bill("cake");
        }
    }

    @Nested
    @Order(3)
    class Again extends Base {
        @Nested
        class Inner {
            @Test
            void findsTheBrokerOfTheCachedContext(OttlaBroker parameter) {
                assertSame(cached, parameter);
                bill("milk");
            }
        }
    }

    @AfterAll
    static void theBrokerOfAClosedContextHasEnded() {
        assertEquals("the broker is closed", assertThrows(OttlaException.class, dirtied::topics).getMessage());
    }
}
