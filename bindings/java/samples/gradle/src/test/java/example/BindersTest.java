package example;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.ottla.OttlaBroker;
import dev.ottla.StoredRecord;
import dev.ottla.junit.Ottla;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.RepeatedTest;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.kafka.KafkaConnectionDetails;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.test.context.TestConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.kafka.core.KafkaTemplate;

/** Goal: the binders of Spring Cloud Stream and the clients of Boot 3 use the broker of the test, and never the real Kafka. */
@SpringBootTest
@Ottla(topics = {"orders", "invoices"}, users = "alice:secret", tls = true)
class BindersTest {
    private static OttlaBroker real;

    @TestConfiguration
    static class Details {
        @Bean
        KafkaConnectionDetails details() {
            return () -> List.of(real.bootstrapServers());
        }
    }

    /** The context starts only after this. */
    @BeforeAll
    static void startTheRealKafka() {
        real = dev.ottla.Ottla.start();
        System.setProperty("real.address", real.bootstrapServers());
    }

    @AfterAll
    static void nobodyHasComeToTheRealKafka() {
        try (OttlaBroker kafka = real) {
            assertEquals(List.of(), kafka.requests());
            assertEquals(List.of(), kafka.refusals());
        }
    }

    @RepeatedTest(2)
    void billsAnOrder(OttlaBroker kafka, @Autowired KafkaTemplate<byte[], byte[]> template) {
        template.send("orders", "tea".getBytes()).join();
        assertEquals(List.of("invoice for tea"), kafka.waitForRecords("invoices", 1, Duration.ofMinutes(1)).stream().map(StoredRecord::value).toList());
    }
}
