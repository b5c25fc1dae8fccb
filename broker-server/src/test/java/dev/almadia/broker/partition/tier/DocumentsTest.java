// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.tier;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.core.Lineage;
import dev.almadia.broker.partition.core.segment.ObjectKeys;
import dev.almadia.broker.partition.core.segment.SegmentList;
import dev.almadia.internal.v1.Segment;
import dev.almadia.internal.v1.SegmentListState;
import dev.almadia.storage.objects.ObjectStore;
import dev.almadia.storage.objects.StoreAddress;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Manifests whose checksums are right. */
class DocumentsTest {
  @TempDir Path folder;

  private static Segment.Builder uploaded(long firstOffset, long endOffset) {
    return Segment.newBuilder()
        .setFirstOffset(firstOffset)
        .setEndOffset(endOffset)
        .setUploaded(true);
  }

  private static SegmentListState state(long startOffset, Segment.Builder... segments) {
    var state = SegmentListState.newBuilder().setVersion(1).setStartOffset(startOffset);
    Stream.of(segments).forEach(state::addSegments);
    return state.build();
  }

  private SegmentList writtenAndRead(SegmentListState state) {
    ObjectStore store = StoreAddress.of(folder).open();
    String manifests = new ObjectKeys("cluster").manifests(1);
    Documents.write(
        store, manifests + ObjectKeys.manifestName(SegmentList.EMPTY, Lineage.NONE), state);
    return Documents.readManifest(store, Documents.list(store, manifests).get(0));
  }

  static Stream<SegmentListState> wellFormed() {
    return Stream.of(
        state(30),
        state(5, uploaded(0, 10).setUploaded(false)),
        state(5, uploaded(0, 10), uploaded(10, 20).setUploaded(false)));
  }

  @ParameterizedTest
  @MethodSource("wellFormed")
  void aWellFormedListIsRead(SegmentListState state) {
    assertThat(writtenAndRead(state).state()).isEqualTo(state);
  }

  static Stream<SegmentListState> malformed() {
    return Stream.of(
        state(0, uploaded(0, 10), uploaded(11, 20)),
        state(0, uploaded(0, 10), uploaded(9, 20)),
        state(0, uploaded(0, 10).setUploaded(false), uploaded(10, 20)),
        state(0, uploaded(0, 10), uploaded(10, 5)),
        state(0, uploaded(-10, 5)),
        state(-1),
        state(11, uploaded(0, 10)),
        state(0, uploaded(0, 10).setFileBytes(Integer.MAX_VALUE).setIndexBytes(Integer.MAX_VALUE)));
  }

  @ParameterizedTest
  @MethodSource("malformed")
  void aMalformedListCountsAsDamaged(SegmentListState state) {
    assertThat(writtenAndRead(state)).isNull();
  }
}
