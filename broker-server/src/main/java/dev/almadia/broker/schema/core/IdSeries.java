// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.schema.core;

import com.google.common.hash.Hashing;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.internal.v1.StoredSchema;
import dev.almadia.v1.MirrorOrigin;
import java.util.stream.LongStream;

/**
 * Keeps new schema ids apart from those of a mirror's source, which may have given ids that this
 * cluster has not seen.
 *
 * <p>Each new mirror and each forced promotion begins a series. A new id follows the highest one
 * directly only if that is of the same series, and otherwise leaves a margin. The rule needs only
 * stored state, so no registration can come before the margin. The margin depends on the series,
 * because two clusters may leave one behind the same id.
 */
public record IdSeries(long hash) {
  /** For a cluster without a mirror, and without a topic that was promoted by force. */
  static final IdSeries NONE = new IdSeries(0);

  private static final int MARGIN_MIN = 100_000;
  private static final int MARGIN_MAX = 500_000;

  public static IdSeries of(MetadataImage image) {
    long revision =
        LongStream.concat(
                image.mirrors().values().stream().mapToLong(one -> one.getMirror().getMirrorId()),
                image.topics().values().stream()
                    .map(TopicImage::origin)
                    .filter(MirrorOrigin::getForced)
                    .mapToLong(MirrorOrigin::getRevision))
            .max()
            .orElse(0);
    return revision == 0
        ? NONE
        : new IdSeries(
            Hashing.sha256().hashUnencodedChars(image.clusterId() + "/" + revision).asLong());
  }

  /** A margin takes at most a hundredth of the remaining ids. */
  int nextId(Registry registry) {
    int maxId = registry.totals().maxId();
    StoredSchema highest = registry.row(maxId);
    if (equals(NONE) || (highest != null && highest.getSeries() == hash)) {
      return maxId + 1;
    }
    int margin = MARGIN_MIN + Math.floorMod(hash, MARGIN_MAX - MARGIN_MIN);
    return maxId + 1 + Math.min(margin, (Integer.MAX_VALUE - maxId) / 100);
  }
}
