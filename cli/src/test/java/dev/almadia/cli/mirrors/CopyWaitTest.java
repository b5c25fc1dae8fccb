// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.mirrors;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.v1.DescribeMirrorResponse;
import dev.almadia.v1.MirrorGap;
import dev.almadia.v1.MirrorGapKind;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class CopyWaitTest {
  private final DescribeMirrorResponse.Builder described = DescribeMirrorResponse.newBuilder();

  CopyWaitTest() {
    described.addTopicsBuilder().setTopic("orders").setLagMs(8_000);
  }

  private void addGap(MirrorGapKind kind, String topic, String code) {
    described
        .getCompletenessBuilder()
        .addGapsBuilder()
        .setKind(kind)
        .setTopic(topic)
        .getNoteBuilder()
        .setCode(code);
  }

  private CopyWait.Result after(int seconds) {
    return CopyWait.resultOf(described.build(), Duration.ofSeconds(seconds));
  }

  @Test
  void aBlockedTopicLeavesTheOthersTimeToCatchUp() {
    addGap(MirrorGapKind.MIRROR_GAP_KIND_BLOCKED, "taken", "NAME_TAKEN");
    assertThat(after(0).mayImprove()).isTrue();
    assertThat(after(9).mayImprove()).isFalse();
    assertThat(after(9).gaps()).map(MirrorGap::getTopic).containsExactly("taken");
  }

  @Test
  void onlyRecordsFromAfterTheStartMayBeLacking() {
    addGap(MirrorGapKind.MIRROR_GAP_KIND_BEHIND, "orders", "OPEN_TRANSACTION");
    assertThat(after(7).gaps()).isNotEmpty();
    assertThat(after(9).gaps()).isEmpty();
    addGap(MirrorGapKind.MIRROR_GAP_KIND_BEHIND, "orders", "SETTINGS_NOT_COPIED");
    assertThat(after(9).gaps()).hasSize(1);
  }
}
