// SPDX-License-Identifier: Apache-2.0
import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.ClientOptions;
import dev.almadia.client.ConsumerOptions;
import java.nio.file.Path;
import java.time.Duration;

/**
 * Writes a record and reads it in a group, as the manual's first examples do.
 *
 * <p>usage: FirstExample HOST:PORT CERTS_DIR TOPIC
 */
public final class FirstExample {
  private FirstExample() {}

  public static void main(String[] args) {
    try (var client =
        AlmadiaClient.connect(ClientOptions.of(args[0]).withCerts(Path.of(args[1])))) {
      run(client, args[2]);
    }
  }

  static void run(AlmadiaClient client, String topic) {
    client.send(topic, "customer-7", "paid").join();
    try (var consumer = client.consumer(ConsumerOptions.of(topic, topic))) {
      String value = consumer.poll(Duration.ofSeconds(60)).get(0).valueText();
      if (!"paid".equals(value)) {
        throw new AssertionError("read " + value);
      }
    }
  }
}
