// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.internal.v1.MemberPartition;
import dev.almadia.internal.v1.OffsetToCommit;
import dev.almadia.internal.v1.OpaqueFetchResponse;
import org.junit.jupiter.api.Test;

class NeededDeletesTest {
  private static OpaqueFetchResponse read(long compactedBefore, long deletesRemovedBefore) {
    return OpaqueFetchResponse.newBuilder()
        .setCompactedBefore(compactedBefore)
        .setDeletesRemovedBefore(deletesRemovedBefore)
        .build();
  }

  @Test
  void aGroupNeedsEachTombstoneThatItHasNotPassed() {
    assertThat(new NeededDeletes(0).isMissed(30, read(80, 30))).isFalse();
    assertThat(new NeededDeletes(0).isMissed(30, read(80, 31))).isTrue();
  }

  @Test
  void aReadFromTheStartNeedsOnlyTombstonesWhoseValuesWereStillThere() {
    NeededDeletes deletes = new NeededDeletes(0);
    assertThat(deletes.isMissed(0, read(80, 40))).isFalse();
    assertThat(deletes.isMissed(30, read(120, 80))).isFalse();
    assertThat(deletes.isMissed(30, read(120, 81))).isTrue();
  }

  @Test
  void aGroupThatRetentionHasReachedStillHoldsEarlierValues() {
    var response = read(80, 40).toBuilder().setLogStartOffset(30).build();
    assertThat(new NeededDeletes(0).isMissed(30, response)).isTrue();
  }

  @Test
  void aWaiverEndsWhereTheGroupMayReadValuesAgain() {
    NeededDeletes deletes = new NeededDeletes(200);
    assertThat(deletes.isMissed(30, read(80, 40))).isFalse();
    assertThat(deletes.isMissed(50, read(120, 81))).isTrue();
  }

  @Test
  void nothingIsStoredOrAssumedBeforeTheClusterHasTheFeature() {
    MetadataImage old = MetadataImage.EMPTY;
    NeededDeletes deletes = NeededDeletes.of(MemberPartition.getDefaultInstance(), old);
    assertThat(deletes.isMissed(30, read(80, 80))).isFalse();
    assertThat(deletes.addTo(OffsetToCommit.newBuilder().setOffset(30), old).getNeedsDeletesFrom())
        .isZero();
  }
}
