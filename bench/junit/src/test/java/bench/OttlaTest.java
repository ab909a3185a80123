package bench;

import dev.ottla.OttlaBroker;
import dev.ottla.junit.Ottla;
import org.junit.jupiter.api.BeforeAll;

@Ottla(topics = "orders")
class OttlaTest extends RoundTrips {
    @BeforeAll
    static void connect(OttlaBroker kafka) {
        use(kafka.bootstrapServers());
    }
}
