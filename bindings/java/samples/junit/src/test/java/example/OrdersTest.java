package example;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.ottla.FaultRule;
import dev.ottla.OttlaBroker;
import dev.ottla.junit.Ottla;
import org.junit.jupiter.api.Test;

@Ottla(topics = "orders")
class OrdersTest {
    @Test
    void sendsAnOrder(OttlaBroker kafka) {
        new Shop(kafka.bootstrapServers()).order("two apples");
        assertEquals("two apples", kafka.records("orders").get(0).value());
    }

    @Test
    void aLostAnswerMakesNoDuplicate(OttlaBroker kafka) {
        var lost = kafka.fault(new FaultRule().api("Produce").disconnect().when("after").times(1));
        new Shop(kafka.bootstrapServers()).order("one pear");
        assertEquals(1, lost.hits());
        assertEquals(1, kafka.records("orders").size());
    }
}
