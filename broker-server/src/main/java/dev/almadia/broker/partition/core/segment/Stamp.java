// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.segment;

import dev.almadia.broker.core.Lineage;
import dev.almadia.internal.v1.Segment;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * What a segment's name says: TERM-VERSION-RANDOM, and maybe -EPOCH. A segment can be listed only
 * in that term, and only by the change from that version of the list.
 *
 * @param epoch {@link Lineage#NONE} below feature level 3, and for a rewrite that is uploaded
 *     before it is listed
 */
public record Stamp(long term, long version, int epoch) {
  private static final Pattern NAME =
      Pattern.compile("(\\d{1,18})-(\\d{1,18})(?:-[0-9a-f]+(?:-(\\d{1,10}))?)?(?:\\.segment)?");

  /** The stamp of a segment, its file or its object; null if the name is none of theirs. */
  public static @Nullable Stamp of(String name) {
    Matcher parts = NAME.matcher(name);
    return parts.matches()
        ? new Stamp(
            Long.parseLong(parts.group(1)),
            Long.parseLong(parts.group(2)),
            parts.group(3) == null ? Lineage.NONE : (int) Long.parseLong(parts.group(3)))
        : null;
  }

  /** The term in which a listed segment was made. */
  public static long termOf(Segment segment) {
    Stamp stamp = of(segment.getName());
    return stamp == null ? Long.MAX_VALUE : stamp.term();
  }

  /** The version of the list for which a listed segment was made. */
  static long versionOf(Segment segment) {
    Stamp stamp = of(segment.getName());
    return stamp == null ? 0 : stamp.version();
  }
}
