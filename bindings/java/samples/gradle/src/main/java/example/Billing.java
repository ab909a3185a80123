package example;

import java.util.function.Function;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;

/** Reads orders through the default binder, and writes invoices through a binder with an environment of its own. */
@SpringBootApplication
class Billing {
    @Bean
    Function<String, String> bill() {
        return order -> "invoice for " + order;
    }
}
