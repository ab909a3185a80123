package moved;

import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.SpringBootConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.kafka.annotation.EnableKafka;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.config.ConcurrentKafkaListenerContainerFactory;
import org.springframework.kafka.core.DefaultKafkaConsumerFactory;
import org.springframework.kafka.core.DefaultKafkaProducerFactory;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.test.EmbeddedKafkaBroker;
import org.springframework.kafka.test.utils.KafkaTestUtils;

/** A context that is built on the EmbeddedKafkaBroker. Its listener writes an invoice for each order. */
@SpringBootConfiguration(proxyBeanMethods = false)
@EnableKafka
class Shop {
    final String addressAtStart = System.getProperty("spring.embedded.kafka.brokers");
    final KafkaTemplate<Integer, String> template;

    Shop(EmbeddedKafkaBroker broker) {
        broker.addTopics("invoices");
        template = new KafkaTemplate<>(new DefaultKafkaProducerFactory<>(KafkaTestUtils.producerProps(broker)));
    }

    @Bean
    @SuppressWarnings({"deprecation", "removal"})
    ConcurrentKafkaListenerContainerFactory<Integer, String> kafkaListenerContainerFactory(@Value("${shop.kafka}") String address) {
        var factory = new ConcurrentKafkaListenerContainerFactory<Integer, String>();
        factory.setConsumerFactory(new DefaultKafkaConsumerFactory<>(KafkaTestUtils.consumerProps(address, "billing", "false")));
        return factory;
    }

    @KafkaListener(topics = "${shop.orders}")
    void bill(String order) { template.send("invoices", "invoice for " + order); }
}
