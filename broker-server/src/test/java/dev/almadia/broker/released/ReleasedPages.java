// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.released;

import dev.almadia.broker.partition.core.segment.ObjectKeys;
import dev.almadia.broker.partition.core.segment.SegmentLimits;
import dev.almadia.broker.partition.core.segment.SegmentList;
import dev.almadia.broker.partition.tier.ManifestPages;
import dev.almadia.internal.v1.SegmentListState;
import dev.almadia.storage.objects.ObjectStore;
import dev.almadia.storage.objects.StoreAddress;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;

/**
 * Writes a manifest with pages, which needs more segments than an archive can hold.
 * testing/compat/record runs {@code ReleasedPages DIRECTORY} with the classes of a release.
 */
final class ReleasedPages {
  static final String MANIFESTS = new ObjectKeys("released").manifests(1_000);
  private static final int SEGMENTS = 600;

  private ReleasedPages() {}

  public static void main(String[] args) throws IOException {
    ManifestPages pages = cut();
    try (ObjectStore store = StoreAddress.of(Files.createDirectories(Path.of(args[0]))).open()) {
      pages.write(store, MANIFESTS + ObjectKeys.manifestName(pages.manifest(), 0), Set.of());
    }
  }

  static SegmentList list() {
    SegmentListState.Builder state = SegmentListState.newBuilder().setVersion(SEGMENTS + 1);
    for (int number = 0; number < SEGMENTS; number++) {
      state
          .addSegmentsBuilder()
          .setName("1-" + number + "-0")
          .setFirstOffset(10L * number)
          .setEndOffset(10L * number + 10)
          .setUploaded(true);
    }
    return new SegmentList(state.build());
  }

  static ManifestPages cut() {
    return new ManifestPages(list(), SegmentLimits.DEFAULT);
  }
}
