// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core;

import dev.almadia.internal.v1.StoredMirror;
import dev.almadia.internal.v1.StoredQueueGroup;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.NavigableMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * What differs between any two images. Each list is sorted by name. Pure.
 *
 * <p>An image shares all unchanged values with the one before it, so the comparison reads only
 * references. An image from a checkpoint shares nothing, so all its values count as changed.
 */
public record ImageDiff(
    MetadataImage before,
    MetadataImage after,
    List<Change<TopicImage>> topics,
    List<Change<StoredQueueGroup>> queueGroups,
    List<Change<StoredMirror>> mirrors) {

  /**
   * The values of one name. They may be equal, or be two topics with different ids.
   *
   * @param before null if the name is new
   * @param after null if the name is gone
   */
  public record Change<V>(@Nullable V before, @Nullable V after) {}

  public static ImageDiff between(MetadataImage before, MetadataImage after) {
    return new ImageDiff(
        before,
        after,
        changes(before.topics(), after.topics(), TopicImage::name),
        changes(before.queueGroups(), after.queueGroups(), StoredQueueGroup::getGroup),
        changes(before.mirrors(), after.mirrors(), stored -> stored.getMirror().getMirror()));
  }

  /** It walks the values, because an unmodifiable map would allocate for each entry. */
  @SuppressWarnings("ReferenceEquality")
  private static <V> List<Change<V>> changes(
      NavigableMap<String, V> before, NavigableMap<String, V> after, Function<V, String> nameOf) {
    if (before == after) {
      return List.of();
    }
    List<Change<V>> changes = new ArrayList<>();
    Iterator<V> olds = before.values().iterator();
    Iterator<V> news = after.values().iterator();
    V old = next(olds);
    V now = next(news);
    while (old != null || now != null) {
      int order = 0;
      if (old != now) {
        order = old == null ? 1 : now == null ? -1 : nameOf.apply(old).compareTo(nameOf.apply(now));
        changes.add(new Change<>(order <= 0 ? old : null, order >= 0 ? now : null));
      }
      if (order <= 0) {
        old = next(olds);
      }
      if (order >= 0) {
        now = next(news);
      }
    }
    return List.copyOf(changes);
  }

  private static <V> @Nullable V next(Iterator<V> values) {
    return values.hasNext() ? values.next() : null;
  }
}
