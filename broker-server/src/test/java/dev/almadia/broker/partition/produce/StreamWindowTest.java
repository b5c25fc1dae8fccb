// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.produce;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.security.ManualTime;
import dev.almadia.broker.security.quota.Quotas;
import dev.almadia.v1.PrincipalQuota;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class StreamWindowTest {
  @Test
  void followsTheQuotaAndAlwaysHoldsOneBatch() {
    PrincipalQuota.Builder quota = PrincipalQuota.newBuilder();
    Quotas quotas = new Quotas(principal -> quota.build(), new ManualTime().runtime);
    StreamWindow window =
        new StreamWindow(DataLimits.DEFAULT, quotas.begin("a", new Quotas.Connection()).value());
    assertThat(window.maybeResize(1 << 20)).isFalse();

    List<Integer> sizes = new ArrayList<>();
    for (Runnable change :
        List.<Runnable>of(
            () -> quota.setInBytesPerSecond(32 << 20),
            () -> quota.setRequestsPerSecond(10),
            () -> quota.setInBytesPerSecond(1),
            quota::clear)) {
      change.run();
      assertThat(window.maybeResize(1 << 20)).isTrue();
      sizes.add(window.current().getMaxUnackedBatches());
    }
    assertThat(sizes).containsExactly(8, 2, 1, DataLimits.DEFAULT.streamBatchesMax());
  }
}
