package bench;

import org.junit.jupiter.api.BeforeAll;

/** Uses a broker that runs already, and so shows the time that is not the broker's. */
class RunningTest extends RoundTrips {
    @BeforeAll
    static void connect() {
        use(System.getenv("KAFKA_BOOTSTRAP_SERVERS"));
    }
}
