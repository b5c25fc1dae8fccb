// SPDX-License-Identifier: Apache-2.0
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;

/** Kafka's consumer in {@link Groups}. Its arguments are followed by the servers. */
record KafkaMember(KafkaConsumer<byte[], byte[]> consumer) implements Groups.Member {
  public static void main(String[] args) throws Exception {
    Groups.run(
        args,
        group -> {
          Map<String, Object> options =
              Map.of("bootstrap.servers", args[4], "group.id", group, "receive.buffer.bytes", -1);
          var bytes = new ByteArrayDeserializer();
          var consumer = new KafkaConsumer<>(options, bytes, bytes);
          consumer.subscribe(List.of(args[0]));
          return new KafkaMember(consumer);
        });
  }

  @Override
  public void join() {
    while (consumer.assignment().isEmpty()) {
      poll();
    }
    consumer.assignment().forEach(consumer::position);
  }

  @Override
  public List<byte[]> poll() {
    List<byte[]> values = new ArrayList<>();
    consumer.poll(Groups.POLL).forEach(record -> values.add(record.value()));
    return values;
  }

  @Override
  public void close() {
    consumer.close();
  }
}
