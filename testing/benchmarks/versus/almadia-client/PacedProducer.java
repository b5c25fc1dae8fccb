// SPDX-License-Identifier: Apache-2.0
import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.Producer;
import dev.almadia.client.ProducerOptions;
import java.time.Duration;

/**
 * Almadia's client under a {@link Pacer}, without the start of the command line. Its arguments are
 * followed by the servers, the bytes of a batch, and the linger in milliseconds.
 */
final class PacedProducer {
  private PacedProducer() {}

  public static void main(String[] args) {
    ProducerOptions options =
        ProducerOptions.defaults()
            .withBatchBytes(Integer.parseInt(args[7]))
            .withLinger(Duration.ofMillis(Long.parseLong(args[8])));
    Pacer pacer = new Pacer();
    try (AlmadiaClient client = AlmadiaClient.connect(args[6]);
        Producer producer = client.producer(args[0], options)) {
      producer.positions(); // Connects: no record waits for that.
      pacer.run(
          args,
          (value, done) ->
              producer.send(null, value).whenComplete((place, error) -> done.accept(error)));
    }
    pacer.print();
  }
}
