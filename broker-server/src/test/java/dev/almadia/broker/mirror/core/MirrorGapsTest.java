// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.mirror.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.core.MirrorCode;
import org.junit.jupiter.api.Test;

class MirrorGapsTest {
  @Test
  void aPromotionGivesNoAdviceOnADeadSource() {
    var dead = MirrorGaps.of("", MirrorCode.SOURCE_UNREACHABLE.note("check the address"));
    var other = MirrorGaps.of("orders", MirrorCode.START_MISSING.note("it starts late"));
    assertThat(MirrorGaps.warningOf(dead)).contains("may lack").doesNotContain("address");
    assertThat(MirrorGaps.warningOf(other)).isEqualTo("orders: it starts late");
  }
}
