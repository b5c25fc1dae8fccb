// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.check;

import dev.almadia.broker.metadata.core.ImageWriter;
import dev.almadia.broker.metadata.core.MetadataImage;
import java.util.Arrays;
import java.util.Map;
import java.util.TreeMap;

/**
 * Checks that brokers at the same revision of the metadata write the same checkpoint, and hold
 * equal images. The bytes alone would not show a field that {@link ImageWriter} leaves out: a
 * broker that lost it in a restore writes the same bytes as the others.
 */
final class ImageChecks {
  private final Violations violations;

  /** By revision: the first image that a broker showed. */
  private final Map<Long, MetadataImage> images = new TreeMap<>();

  ImageChecks(Violations violations) {
    this.violations = violations;
  }

  void applied(int brokerId, MetadataImage image) {
    MetadataImage first = images.putIfAbsent(image.revision(), image);
    if (first != null
        && !(first.equals(image)
            && Arrays.equals(ImageWriter.write(first), ImageWriter.write(image)))) {
      violations.add(
          "G5",
          "metadata are equal at equal revision",
          "broker " + brokerId + " has another image at revision " + image.revision());
    }
  }
}
