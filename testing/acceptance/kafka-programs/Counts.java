// SPDX-License-Identifier: Apache-2.0
import java.util.Properties;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.kstream.Consumed;
import org.apache.kafka.streams.kstream.Materialized;
import org.apache.kafka.streams.state.Stores;

/** Counts the records of each key with Kafka Streams. Its state is in memory, so each start restores it from the changelog. */
public final class Counts {
  public static void main(String[] args) {
    Properties settings = new Properties();
    settings.put("bootstrap.servers", args[0]);
    settings.put("state.dir", args[1]);
    settings.put("application.id", "counts");
    settings.put("statestore.cache.max.bytes", "0");
    settings.put("consumer.session.timeout.ms", "6000");
    StreamsBuilder builder = new StreamsBuilder();
    builder
        .stream("words", Consumed.with(Serdes.String(), Serdes.String()))
        .groupByKey()
        .count(Materialized.as(Stores.inMemoryKeyValueStore("totals")))
        .toStream()
        .foreach((word, count) -> System.out.println(word + " " + count));
    KafkaStreams streams = new KafkaStreams(builder.build(), settings);
    Runtime.getRuntime().addShutdownHook(new Thread(streams::close));
    streams.start();
  }
}
