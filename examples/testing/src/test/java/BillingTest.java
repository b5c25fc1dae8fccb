// SPDX-License-Identifier: Apache-2.0
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.almadia.client.ConsumerOptions;
import dev.almadia.testkit.AlmadiaExtension;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class BillingTest {
  private static final long LOADED_NANOS = System.nanoTime();

  @RegisterExtension static final AlmadiaExtension almadia = AlmadiaExtension.oneBroker();

  @Test
  void anOrderIsBilled() {
    System.out.println("ready after " + (System.nanoTime() - LOADED_NANOS) / 1_000_000 + " ms");
    almadia.client().send("orders", "customer-7", "paid").join();
    try (var consumer = almadia.client().consumer(ConsumerOptions.of("billing", "orders"))) {
      assertEquals("paid", consumer.poll(Duration.ofSeconds(30)).get(0).valueText());
    }
  }
}
