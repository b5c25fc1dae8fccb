// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.log;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.partition.core.segment.SegmentList;
import dev.almadia.internal.v1.Segment;
import dev.almadia.internal.v1.SegmentListState;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The order of uploads on a leader that has only the second of two files. */
class SegmentShelfTest {
  private static final int FILE_BYTES = 100;
  private static final Segment FIRST = segment(0);
  private static final Segment SECOND = segment(1);
  private static final SegmentList LIST =
      new SegmentList(SegmentListState.newBuilder().addSegments(FIRST).addSegments(SECOND).build());

  private final SegmentShelf shelf = new SegmentShelf();

  private static Segment segment(long offset) {
    return Segment.newBuilder()
        .setName("1-" + offset + "-0")
        .setFirstOffset(offset)
        .setEndOffset(offset + 1)
        .setFileBytes(FILE_BYTES)
        .build();
  }

  @BeforeEach
  void addSecond() {
    shelf.add(SECOND.getName(), FILE_BYTES);
  }

  @Test
  void uploadsWaitForAFileThatAnotherReplicaMayHave() {
    assertThat(shelf.nextUpload(LIST, Set.of())).isNull();

    shelf.add(FIRST.getName(), FILE_BYTES);
    assertThat(shelf.nextUpload(LIST, Set.of())).isEqualTo(FIRST);
  }

  @Test
  void uploadsPassOverAFileThatNoReplicaHas() {
    shelf.markLost(FIRST);

    assertThat(shelf.nextUpload(LIST, Set.of())).isEqualTo(SECOND);
  }

  @Test
  void uploadsDoNotWaitForAFileThatIsInTheStore() {
    assertThat(shelf.nextUpload(LIST, Set.of(FIRST.getName()))).isEqualTo(SECOND);
  }
}
