// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.consume;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class GroupReaderTest {
  @Test
  void anIdleMemberClaimsNeitherOtherMembersNorThatItHasReadEverything() {
    assertThat(GroupReader.idleLine("billing", List.of()))
        .endsWith("see: almadia groups describe billing")
        .doesNotContain("other members");
    assertThat(GroupReader.idleLine("billing", List.of(GroupOffsets.source("orders", 0))))
        .startsWith("waiting for records of orders/0");
  }
}
