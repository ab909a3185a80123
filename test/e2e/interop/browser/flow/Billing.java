import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Copies orders to invoices, with the client ids that Java makes up. */
public class Billing {
    public static void main(String[] args) {
        var consumer = new KafkaConsumer<>(
            Map.<String, Object>of("bootstrap.servers", args[0], "group.id", "billing", "auto.offset.reset", "earliest"),
            new StringDeserializer(), new StringDeserializer());
        var producer = new KafkaProducer<>(
            Map.<String, Object>of("bootstrap.servers", args[0]), new StringSerializer(), new StringSerializer());
        consumer.subscribe(List.of("orders"));
        while (true) {
            for (var order : consumer.poll(Duration.ofSeconds(1))) producer.send(new ProducerRecord<>("invoices", order.value()));
        }
    }
}
