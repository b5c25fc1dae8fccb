// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.core.health;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.internal.v1.GetBrokerStatusResponse;
import java.util.Map;
import org.junit.jupiter.api.Test;

class MemoryRulesTest {
  private static BrokerReading groupsAt(long percent) {
    GetBrokerStatusResponse.Builder status = GetBrokerStatusResponse.newBuilder();
    status
        .addBoundsBuilder()
        .setSetting("group-memory-bytes")
        .setContent("groups")
        .setRemedy("delete groups")
        .setLimit(100 << 20)
        .setUsed(percent << 20)
        .addLargestBuilder()
        .setPrincipal("key:ads")
        .setHeld(70 << 20);
    return new BrokerReading(status.build(), 0, 0);
  }

  @Test
  void warnsFromFourFifthsOfABoundAndNamesThePrincipalAndTheRemedy() {
    assertThat(MemoryRules.apply(Map.of(2, groupsAt(79)))).isEmpty();
    assertThat(MemoryRules.apply(Map.of(2, groupsAt(80))))
        .singleElement()
        .satisfies(finding -> {
          assertThat(finding.getMessage()).contains("broker 2 uses 80 %", "key:ads holds 70 %");
          assertThat(finding.getHint()).isEqualTo("delete groups, or raise group-memory-bytes");
        });
  }

  @Test
  void namesOnlyTheFullestBrokerOfABound() {
    assertThat(MemoryRules.apply(Map.of(1, groupsAt(81), 2, groupsAt(95), 3, groupsAt(85))))
        .singleElement()
        .satisfies(finding -> assertThat(finding.getMessage()).startsWith("broker 2 "));
  }
}
