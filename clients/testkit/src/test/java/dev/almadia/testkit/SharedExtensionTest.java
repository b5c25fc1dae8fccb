// SPDX-License-Identifier: Apache-2.0
package dev.almadia.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

@Tag("integration")
@Execution(ExecutionMode.SAME_THREAD)
class SharedExtensionTest {
  private static final List<Long> OFFSETS = new CopyOnWriteArrayList<>();

  abstract static class Base {
    @RegisterExtension
    static final AlmadiaExtension ALMADIA = AlmadiaExtension.oneBroker().shared();

    @Test
    void aClassFindsTheDataOfEarlierClassesAndARunningBroker() {
      long offset = ALMADIA.client().send("classes", "key", "value").join().offset();

      assertThat(offset).isEqualTo(OFFSETS.size());
      OFFSETS.add(offset);
      ALMADIA.kill(1);
    }
  }

  @Nested
  class OneClass extends Base {}

  @Nested
  class AnotherClass extends Base {}

  @Test
  void onlyExtensionsWithEqualSettingsShareBrokers() {
    String servers = AlmadiaExtension.oneBroker().shared().servers();

    assertThat(AlmadiaExtension.oneBroker().shared().servers()).isEqualTo(servers);
    assertThat(
            AlmadiaExtension.oneBroker()
                .shared()
                .withSetting("auto-create-partitions", "2")
                .servers())
        .isNotEqualTo(servers);
  }
}
