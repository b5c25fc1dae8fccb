// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.mirror;

import static dev.almadia.v1.MirrorGapKind.MIRROR_GAP_KIND_BEHIND;
import static dev.almadia.v1.MirrorGapKind.MIRROR_GAP_KIND_LEFT_OUT;

import com.google.common.collect.Maps;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Failures;
import dev.almadia.broker.core.MirrorCode;
import dev.almadia.broker.core.MirrorErrors;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.mirror.core.MirrorSpecs;
import dev.almadia.broker.mirror.core.SourceNotes;
import dev.almadia.broker.mirror.core.SourceTopic;
import dev.almadia.broker.routing.Async;
import dev.almadia.internal.v1.CopyOffsets;
import dev.almadia.internal.v1.GroupCommand;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.ListProducerNotesRequest;
import dev.almadia.v1.Mirror;
import dev.almadia.v1.MirrorGap;
import dev.almadia.v1.ProducerNote;
import dev.almadia.v1.TransactionServiceGrpc;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Copies the notes in which an Almadia source's importers keep their positions. Timer thread only.
 */
final class NoteCopier {
  private static final int POLLS_MAX = 4;
  private static final long POLL_MS = 250;

  private final MirrorContext context;
  private final LongSupplier roundNumbers;

  /** What the coordinators here have got from this leader, by producer. */
  private final Map<String, ProducerNote> sent = new HashMap<>();

  /** The producers that have run here, and have another note on the source. */
  private final Map<String, ProducerNote> kept = new TreeMap<>();

  /** The oldest notes that wait. A copy that always lags would never reach the newest ones. */
  private @Nullable SourceNotes waiting;

  NoteCopier(MirrorContext context, LongSupplier roundNumbers) {
    this.context = context;
    this.roundNumbers = roundNumbers;
  }

  /** Returns what is lacking afterwards. It does not fail. */
  CompletableFuture<List<MirrorGap>> copy(Mirror mirror, List<TopicImage> topics) {
    MirrorSource source = context.sources().of(mirror);
    List<ProducerNote> listed = new ArrayList<>();
    List<MirrorGap> gaps = new ArrayList<>();
    var pages =
        new SourceLists.Pages<>(
            TransactionServiceGrpc.getListProducerNotesMethod(),
            token -> ListProducerNotesRequest.newBuilder().setPageToken(token).build(),
            page -> {
              listed.addAll(page.getNotesList());
              if (page.getRestricted() && gaps.isEmpty()) {
                gaps.add(
                    SourceNotes.gap(
                        MIRROR_GAP_KIND_LEFT_OUT,
                        List.of(),
                        "the mirror sees only those that it may describe; give it the role viewer on the source"));
              }
              return page.getNextPageToken();
            });
    return context
        .await(pages.read(source, "", 1))
        .thenCompose(ok -> {
          listed.removeIf(note -> note.equals(sent.get(note.getProducerId())));
          return listed.isEmpty()
              ? CompletableFuture.completedFuture(List.<MirrorGap>of())
              : context
                  .await(withEnds(source, mirror, listed))
                  .thenCompose(notes -> storeWhenReached(mirror, topics, notes, POLLS_MAX));
        })
        .exceptionally(thrown -> {
          BrokerError error = Async.errorOf(thrown);
          boolean isLasting =
              error.reason() == ErrorReason.ERROR_REASON_TRANSACTION_LIMIT
                  || MirrorCode.SOURCE_REFUSED.isOf(
                      MirrorErrors.noteOf(error, MirrorCode.NOT_STORED));
          return List.of(
              SourceNotes.gap(
                  isLasting ? MIRROR_GAP_KIND_LEFT_OUT : MIRROR_GAP_KIND_BEHIND,
                  listed,
                  error.message()));
        })
        .thenApply(more -> {
          gaps.addAll(more);
          if (!kept.isEmpty()) {
            gaps.add(
                SourceNotes.gap(
                    MIRROR_GAP_KIND_LEFT_OUT,
                    List.copyOf(kept.values()),
                    "they have run here, and their commit metadata differs from the source's; check it before the next run, and run each on one side only"));
          }
          return gaps;
        });
  }

  private static CompletableFuture<SourceNotes> withEnds(
      MirrorSource source, Mirror mirror, List<ProducerNote> notes) {
    return source
        .describe(null)
        .thenCompose(found -> {
          List<SourceTopic> topics =
              List.copyOf(
                  Maps.filterKeys(found.topics(), MirrorSpecs.selection(mirror)::test).values());
          return source
              .ranges(topics.stream().flatMap(topic -> topic.partitions().stream()).toList())
              .thenApply(ranges -> new SourceNotes(notes, topics, ranges));
        });
  }

  private CompletableFuture<List<MirrorGap>> storeWhenReached(
      Mirror mirror, List<TopicImage> topics, SourceNotes newest, int polls) {
    return context
        .reports(mirror)
        .thenCompose(reports -> {
          MirrorGap gap = newest.obstacle(mirror, topics, reports);
          if (gap == null) {
            waiting = null;
            return store(newest, topics).thenApply(ok -> List.of());
          }
          if (gap.getKind() == MIRROR_GAP_KIND_BEHIND && polls > 0) {
            return Async.pause(context.broker(), POLL_MS)
                .thenCompose(over -> storeWhenReached(mirror, topics, newest, polls - 1));
          }
          SourceNotes older = Objects.requireNonNullElse(waiting, newest);
          MirrorGap ofOlder = older.obstacle(mirror, topics, reports);
          waiting =
              ofOlder != null && ofOlder.getKind() == MIRROR_GAP_KIND_BEHIND && older.hasAllEnds()
                  ? older
                  : newest;
          return ofOlder == null
              ? store(older, topics).thenApply(ok -> List.of(gap))
              : CompletableFuture.completedFuture(List.of(gap));
        });
  }

  private CompletableFuture<Decision.Ok> store(SourceNotes reached, List<TopicImage> topics) {
    long adoptedMs =
        topics.stream().mapToLong(topic -> topic.origin().getAdoptedMs()).max().orElse(0);
    var copy =
        CopyOffsets.newBuilder().setRound(roundNumbers.getAsLong()).setProducerAdoptedMs(adoptedMs);
    return Async.inTurn(
        context.broker(),
        reached.notes(),
        note -> {
          String name = note.getProducerId();
          copy.getProducerBuilder()
              .setProducerId(name)
              .setNote(note.getNote())
              .setUsedMs(note.getUsedMs());
          return context
              .await(
                  context
                      .groups()
                      .change(GroupCommand.newBuilder().setGroup(name).setCopy(copy).build(), null))
              .thenAccept(result -> {
                if (result.hasFailure()) {
                  throw new BrokerException(Failures.errorOf(result.getFailure()));
                }
                sent.put(name, note);
                kept.compute(
                    name,
                    (same, before) ->
                        result.getProducer().getNote().equals(note.getNote()) ? null : note);
              });
        });
  }
}
