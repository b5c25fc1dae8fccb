// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.metadata.core.features.FeatureLevels;
import java.util.List;

/** Checks that a checkpoint holds all of an image. */
public final class Checkpoints {
  private Checkpoints() {}

  static MetadataImage atNewestLevel(MetadataImage image) {
    ImageEdit edit = new ImageEdit(image, image.revision(), 0);
    edit.setFeatureLevel(FeatureLevels.NEWEST, "0.3.0");
    return edit.build();
  }

  /** An equal image that shares nothing with this one. */
  public static MetadataImage restored(MetadataImage image) {
    return ImageReader.read(ImageWriter.write(image));
  }

  public static void assertRestored(MetadataImage any) {
    MetadataImage image = atNewestLevel(any);
    MetadataImage read = restored(image);
    assertThat(ImageHash.of(read)).isEqualTo(ImageHash.of(image));
    assertThat(ImageWriter.write(read)).isEqualTo(ImageWriter.write(image));
    assertThat(
            List.of(
                read.brokers(),
                read.topics(),
                read.partitionsByRaftGroup(),
                read.metadataGroup(),
                read.operations(),
                read.givenUp(),
                read.formerDisks(),
                read.uniqueIdsRevision(),
                read.access()))
        .isEqualTo(
            List.of(
                image.brokers(),
                image.topics(),
                image.partitionsByRaftGroup(),
                image.metadataGroup(),
                image.operations(),
                image.givenUp(),
                image.formerDisks(),
                image.uniqueIdsRevision(),
                image.access()));
  }
}
