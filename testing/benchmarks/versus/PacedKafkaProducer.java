// SPDX-License-Identifier: Apache-2.0
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/** Kafka's client under a {@link Pacer}. Its arguments are followed by options as name=value. */
final class PacedKafkaProducer {
  private PacedKafkaProducer() {}

  public static void main(String[] args) {
    Map<String, Object> options = new HashMap<>();
    for (int i = 6; i < args.length; i++) {
      String[] option = args[i].split("=", 2);
      options.put(option[0], option[1]);
    }
    Pacer pacer = new Pacer();
    try (KafkaProducer<byte[], byte[]> producer =
        new KafkaProducer<>(options, new ByteArraySerializer(), new ByteArraySerializer())) {
      producer.partitionsFor(args[0]); // Connects: no record waits for that.
      pacer.run(
          args,
          (value, done) ->
              producer.send(
                  new ProducerRecord<>(args[0], value), (place, error) -> done.accept(error)));
    }
    pacer.print();
  }
}
