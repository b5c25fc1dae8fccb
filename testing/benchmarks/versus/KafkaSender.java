// SPDX-License-Identifier: Apache-2.0
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/** Kafka's client in {@link Producers}. Arguments with a dot in their name are its settings. */
record KafkaSender(String topic, KafkaProducer<byte[], byte[]> producer)
    implements Producers.Sender {
  public static void main(String[] args) throws Exception {
    Map<String, Object> options = new HashMap<>(Map.of("bootstrap.servers", args[1]));
    for (int i = 2; i < args.length; i++) {
      String[] option = args[i].split("=", 2);
      if (option[0].contains(".")) {
        options.put(option[0], option[1]);
      }
    }
    new Producers(args).run(() -> connect(args[0], options));
  }

  private static KafkaSender connect(String topic, Map<String, Object> options) {
    var bytes = new ByteArraySerializer();
    var producer = new KafkaProducer<>(options, bytes, bytes);
    producer.partitionsFor(topic);
    return new KafkaSender(topic, producer);
  }

  @Override
  public void send(Integer partition, byte[] key, byte[] value, Consumer<Throwable> done) {
    producer.send(
        new ProducerRecord<>(topic, partition, key, value), (place, error) -> done.accept(error));
  }

  @Override
  public void flush() {
    producer.flush();
  }

  @Override
  public void close() {
    producer.close();
  }
}
