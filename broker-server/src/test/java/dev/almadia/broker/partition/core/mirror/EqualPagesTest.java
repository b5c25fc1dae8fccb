// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.mirror;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.v1.VerifyMirrorResponse;
import org.junit.jupiter.api.Test;

class EqualPagesTest {
  private final EqualPages pages = new EqualPages();

  private static VerifyMirrorResponse.Builder page(long nextOffset, long endOffset) {
    return VerifyMirrorResponse.newBuilder().setNextOffset(nextOffset).setEndOffset(endOffset);
  }

  @Test
  void aComparisonProvesTheEndAtWhichItBegan() {
    pages.add(0, page(4, 9).build());
    assertThat(pages.provenEnd()).isZero();

    pages.add(4, page(12, 12).build());
    assertThat(pages.provenEnd()).isEqualTo(9);
  }

  @Test
  void aPageThatIsLeftOutDifferentUndecidedOrOlderProvesNothing() {
    pages.add(0, page(4, 9).build());
    pages.add(5, page(9, 9).build());
    pages.add(4, page(9, 9).setDifference("the source lacks a record").build());
    pages.add(4, page(9, 9).setUndecidedRecords(1).build());
    pages.add(4, page(8, 8).build());
    pages.add(8, page(9, 9).build());

    assertThat(pages.provenEnd()).isZero();
  }
}
