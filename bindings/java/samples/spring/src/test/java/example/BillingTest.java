package example;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.ottla.OttlaBroker;
import dev.ottla.junit.Ottla;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.springframework.boot.test.context.SpringBootTest;

@SpringBootTest
@Ottla(topics = {"orders", "invoices"})
class BillingTest {
    @Test
    void billsAnOrder(OttlaBroker kafka) {
        kafka.produce("orders", "tea");
        assertEquals("invoice for tea", kafka.waitForRecords("invoices", 1, Duration.ofMinutes(1)).get(0).value());
    }
}
