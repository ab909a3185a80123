package counting;

import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.kstream.Consumed;
import org.apache.kafka.streams.kstream.Grouped;
import org.apache.kafka.streams.kstream.KStream;
import org.apache.kafka.streams.kstream.Produced;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.kafka.annotation.EnableKafkaStreams;

/** Counts words with Kafka Streams, which makes a topic for the repartition and one for the changelog. */
@SpringBootApplication
@EnableKafkaStreams
class WordCount {
    @Bean
    KStream<String, String> counts(StreamsBuilder builder) {
        KStream<String, String> words = builder.stream("words", Consumed.with(Serdes.String(), Serdes.String()));
        words.groupBy((key, word) -> word, Grouped.with(Serdes.String(), Serdes.String())).count().toStream()
                .mapValues(count -> count.toString()).to("counts", Produced.with(Serdes.String(), Serdes.String()));
        return words;
    }
}
