// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.tier;

import com.google.common.collect.Iterables;
import com.google.common.collect.Lists;
import dev.almadia.broker.core.Lineage;
import dev.almadia.broker.partition.core.segment.DocumentName;
import dev.almadia.broker.partition.core.segment.ObjectKeys;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiPredicate;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The newest end of one history, or timeline, among the manifests or the catalogs of a folder.
 *
 * @param newest its newest document
 * @param intact its newest document that can be read; null if there is none
 */
record TimelineHead<M>(Document newest, @Nullable Intact<M> intact) {
  /** The most heads that are found, because each one keeps a document in memory. */
  private static final int HEADS_MAX = 16;

  record Intact<M>(Document document, M content, Lineage lineage) {}

  /**
   * Finds the heads. It walks from the highest number down, and reads only the documents that no
   * head found so far covers.
   *
   * @param read gives null for a document that is lost
   * @param canFollow whether the second content can have come from the first. A copy of the bucket
   *     has new times of writing, which must not split a history that has no epochs
   */
  static <M> List<TimelineHead<M>> of(
      List<Document> documents,
      Function<Document, @Nullable Intact<M>> read,
      BiPredicate<M, M> canFollow) {
    List<TimelineHead<M>> heads = new ArrayList<>();
    for (Document document : Lists.reverse(documents)) {
      if (heads.size() == HEADS_MAX || heads.stream().anyMatch(head -> head.covers(document))) {
        continue;
      }
      Intact<M> found = read.apply(document);
      if (found != null && heads.stream().anyMatch(head -> head.follows(found, canFollow))) {
        continue;
      }
      int lost = Iterables.indexOf(heads, head -> head.mayFallBackTo(document));
      if (lost < 0) {
        heads.add(new TimelineHead<>(document, found));
      } else {
        heads.set(lost, new TimelineHead<>(heads.get(lost).newest, found));
      }
    }
    return heads;
  }

  /** Whether the newest document cannot be read. */
  boolean isNewestLost() {
    return intact == null || !intact.document.equals(newest);
  }

  /** Whether a document is one of this history. */
  boolean covers(Document document) {
    return document.equals(newest)
        || (intact != null
            && (document.parsed().hasEpoch()
                ? document.parsed().isIn(intact.lineage)
                : isAfter(document)
                    && ObjectKeys.BY_AGE.compare(document.name(), newest.name()) < 0));
  }

  private boolean isAfter(Document document) {
    return document.isNoted() == newest.isNoted() && document.writtenMs() <= newest.writtenMs();
  }

  private boolean follows(Intact<M> older, BiPredicate<M, M> canFollow) {
    return intact != null
        && !older.document.parsed().hasEpoch()
        && older.document.isNoted() == newest.isNoted()
        && canFollow.test(older.content, intact.content);
  }

  /**
   * Whether an older document can replace this head's unreadable ones. Their lineage is unknown, so
   * the names decide: within a history, a term has one epoch.
   */
  private boolean mayFallBackTo(Document older) {
    DocumentName name = older.parsed();
    return intact == null
        && ((name.hasEpoch() && name.epoch() == newest.parsed().epoch())
            || (isAfter(older) && (!name.hasEpoch() || name.term() < newest.parsed().term())));
  }
}
