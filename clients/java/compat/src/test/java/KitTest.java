// SPDX-License-Identifier: Apache-2.0
import dev.almadia.testkit.AlmadiaExtension;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class KitTest {
  @RegisterExtension static final AlmadiaExtension almadia = AlmadiaExtension.oneBroker();

  @Test
  void aRecordIsReadFromTheBrokerOfTheKit() {
    FirstExample.run(almadia.client(), "orders");
  }
}
