// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.released;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.partition.core.segment.ObjectKeys;
import dev.almadia.broker.partition.tier.Document;
import dev.almadia.broker.partition.tier.Documents;
import dev.almadia.storage.objects.ObjectStore;
import dev.almadia.storage.objects.StoreAddress;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The manifests with pages that releases have written. */
class ReleasedPagesTest {
  static List<Path> buckets() throws IOException {
    try (Stream<Path> releases = Files.list(Path.of("..", "testing", "compat"))) {
      return releases.map(release -> release.resolve("bucket")).filter(Files::exists).toList();
    }
  }

  @ParameterizedTest
  @MethodSource("buckets")
  void aManifestAndItsPagesListEverySegment(Path bucket) {
    try (ObjectStore store = StoreAddress.of(bucket).open()) {
      Document manifest = Documents.list(store, ReleasedPages.MANIFESTS).get(0);

      assertThat(Documents.readManifest(store, manifest).state())
          .isEqualTo(ReleasedPages.list().state());
    }
  }

  /** With other names, the sweep would delete pages that the release's manifests need. */
  @ParameterizedTest
  @MethodSource("buckets")
  void theSameListIsCutIntoTheSamePages(Path bucket) {
    try (ObjectStore store = StoreAddress.of(bucket).open()) {
      List<Document> pages = Documents.list(store, ObjectKeys.pagesBeside(ReleasedPages.MANIFESTS));

      assertThat(pages.stream().map(Document::name))
          .isNotEmpty()
          .containsExactlyInAnyOrderElementsOf(ReleasedPages.cut().manifest().getPagesList());
    }
  }
}
