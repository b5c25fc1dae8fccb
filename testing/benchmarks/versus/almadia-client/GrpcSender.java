// SPDX-License-Identifier: Apache-2.0
import com.google.protobuf.ByteString;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.Producer;
import dev.almadia.client.ProducerOptions;
import dev.almadia.v1.Codec;
import dev.almadia.v1.Record;
import java.time.Duration;
import java.util.Locale;
import java.util.function.Consumer;

/** Almadia's client in {@link Producers}. */
record GrpcSender(AlmadiaClient client, Producer producer) implements Producers.Sender {
  public static void main(String[] args) throws Exception {
    Producers load = new Producers(args);
    ProducerOptions defaults = ProducerOptions.defaults();
    ProducerOptions options =
        defaults
            .withBatchBytes(load.number("batch", defaults.batchBytes()))
            .withCompression(load.text("codec").map(GrpcSender::codec).orElse(defaults.compression()))
            .withLinger(Duration.ofMillis(load.number("linger", (int) defaults.linger().toMillis())));
    load.run(
        () -> {
          AlmadiaClient client = AlmadiaClient.connect(args[1]);
          Producer producer = client.producer(args[0], options);
          producer.positions(); // Connects: no record waits for that.
          return new GrpcSender(client, producer);
        });
  }

  @Override
  public void send(Integer partition, byte[] key, byte[] value, Consumer<Throwable> done) {
    var sent = partition == null ? producer.send(key, value) : producer.send(of(value), partition);
    sent.whenComplete((place, error) -> done.accept(error));
  }

  private static Codec codec(String name) {
    return Codec.valueOf("CODEC_" + name.toUpperCase(Locale.ROOT));
  }

  private static Record of(byte[] value) {
    return Record.newBuilder().setValue(ByteString.copyFrom(value)).build();
  }

  @Override
  public void flush() {
    if (!producer.flush(Duration.ofMinutes(1))) {
      throw new IllegalStateException("records were not acknowledged within a minute");
    }
  }

  @Override
  public void close() {
    producer.close();
    client.close();
  }
}
