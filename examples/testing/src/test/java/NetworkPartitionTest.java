// SPDX-License-Identifier: Apache-2.0
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.almadia.testkit.AlmadiaExtension;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class NetworkPartitionTest {
  @RegisterExtension static final AlmadiaExtension almadia = AlmadiaExtension.threeBrokers();

  @Test
  void anOrderIsStoredWhileABrokerIsCutOff() {
    almadia.client().send("orders", "customer-7", "placed").join();
    almadia.isolate(1);
    assertEquals(1, almadia.client().send("orders", "customer-7", "paid").join().offset());
    almadia.heal();
  }
}
