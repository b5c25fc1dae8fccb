// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.fault;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class FaultKindsTest {
  @Test
  void everyKindHasANameOfItsOwnThatPlansCanHold() {
    assertThat(FaultKinds.all()).extracting(FaultKind::name).doesNotHaveDuplicates();
    assertThat(FaultKinds.all())
        .allSatisfy(kind -> {
          assertThat(kind.name()).matches("[a-z]+(-[a-z]+)*");
          assertThat(kind.text()).isNotBlank().doesNotContain("\n");
          assertThat(FaultKinds.named(kind.name())).contains(kind);
        });
  }
}
