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
 * The end of one history among the manifests or the catalogs of a folder.
 *
 * @param head its newest document
 * @param intact its newest document that can be read; null if there is none
 */
record Tip<M>(Document head, @Nullable Intact<M> intact) {
  /** Each tip keeps a document in memory. */
  private static final int TIPS_MAX = 16;

  record Intact<M>(Document document, M content, Lineage lineage) {}

  /**
   * Walks from the highest number down, and reads only what no tip covers.
   *
   * @param read gives null for a document that is lost
   * @param canFollow whether the second content can have come from the first. A copy of the bucket
   *     has new times of writing, which must not split a history that has no epochs
   */
  static <M> List<Tip<M>> of(
      List<Document> documents,
      Function<Document, @Nullable Intact<M>> read,
      BiPredicate<M, M> canFollow) {
    List<Tip<M>> tips = new ArrayList<>();
    for (Document document : Lists.reverse(documents)) {
      if (tips.size() == TIPS_MAX || tips.stream().anyMatch(tip -> tip.covers(document))) {
        continue;
      }
      Intact<M> found = read.apply(document);
      if (found != null && tips.stream().anyMatch(tip -> tip.follows(found, canFollow))) {
        continue;
      }
      int lost = Iterables.indexOf(tips, tip -> tip.mayFallBackTo(document));
      if (lost < 0) {
        tips.add(new Tip<>(document, found));
      } else {
        tips.set(lost, new Tip<>(tips.get(lost).head, found));
      }
    }
    return tips;
  }

  /** Whether the newest document cannot be read. */
  boolean isHeadLost() {
    return intact == null || !intact.document.equals(head);
  }

  /** Whether a document is one of this history. */
  boolean covers(Document document) {
    return document.equals(head)
        || (intact != null
            && (document.parsed().hasEpoch()
                ? document.parsed().isIn(intact.lineage)
                : isAfter(document)
                    && ObjectKeys.BY_AGE.compare(document.name(), head.name()) < 0));
  }

  private boolean isAfter(Document document) {
    return document.isNoted() == head.isNoted() && document.writtenMs() <= head.writtenMs();
  }

  private boolean follows(Intact<M> older, BiPredicate<M, M> canFollow) {
    return intact != null
        && !older.document.parsed().hasEpoch()
        && older.document.isNoted() == head.isNoted()
        && canFollow.test(older.content, intact.content);
  }

  /** The lineage of a lost document is unknown. But within a history, a term has one epoch. */
  private boolean mayFallBackTo(Document older) {
    DocumentName name = older.parsed();
    return intact == null
        && ((name.hasEpoch() && name.epoch() == head.parsed().epoch())
            || (isAfter(older) && (!name.hasEpoch() || name.term() < head.parsed().term())));
  }
}
