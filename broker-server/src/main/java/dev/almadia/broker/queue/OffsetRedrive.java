// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.queue;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Failures;
import dev.almadia.broker.core.SafeText;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.v1.DeadLetter;
import dev.almadia.v1.DeadLetterId;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.RedriveDeadLettersRequest;
import dev.almadia.v1.RedriveOutcome;
import dev.almadia.v1.RedriveRequest;
import dev.almadia.v1.RedriveResponse;
import io.grpc.Contexts;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The work of one call of Redrive in a group that has a dead-letter topic. One step at a time;
 * nothing blocks.
 *
 * <p>It searches the pending letters for those of its jobs, and gives them to a {@link
 * LetterRedrive}, which marks them. Otherwise a later redrive of all letters would run these jobs
 * again. Jobs without a pending letter are simply reopened.
 *
 * <p>A job may die at any time. So the turn first probes the jobs, and reopens only those that are
 * finished then. It searches their letters to the ends that the log has after the probe. Of a job
 * that is still to run, it marks only the letters that it has found before the probe.
 */
final class OffsetRedrive {
  /** What a note holds if the ranges are ten offsets apart. */
  private static final int RANGES_TRACKED = 350;

  /** A pending letter. No other one lies between {@code since} and it. */
  private record Found(DeadLetterId id, long since) {}

  private final LetterHandler.Parts parts;
  private final JobHandler jobs;
  private final RedriveRequest request;
  private final CallContext call;
  private final Set<Long> wanted;
  private LetterStore.Log log;

  /** The pending letters that the search has found, by the offset of their job. */
  private final Map<Long, List<Found>> letters = new TreeMap<>();

  /** By partition: where the search goes on. */
  private final Map<Integer, Long> searched = new HashMap<>();

  /** By partition: the offset after the last pending letter that the search has seen. */
  private final Map<Integer, Long> afterPending = new HashMap<>();

  private final Map<Long, RedriveOutcome> outcomes = new HashMap<>();
  private @Nullable BrokerError failure;

  OffsetRedrive(
      LetterHandler.Parts parts,
      JobHandler jobs,
      LetterStore.Log log,
      RedriveRequest request,
      CallContext call) {
    this.parts = parts;
    this.jobs = jobs;
    this.log = log;
    this.request = request;
    this.call = call;
    this.wanted = new TreeSet<>(request.getOffsetsList());
  }

  /** Finds the letters. It changes nothing, so most of it is done before the turn. */
  CompletableFuture<Ok> search() {
    return parts.store().cursors(log).thenCompose(this::search);
  }

  private CompletableFuture<Ok> search(List<RedriveCursor> cursors) {
    List<Integer> partitions = IntStream.range(0, log.partitions()).boxed().toList();
    return Async.inTurn(parts.broker(), partitions, one -> search(one, cursors.get(one)));
  }

  /** A job can have several pending letters, so the search never ends early. */
  private CompletableFuture<Ok> search(int partition, RedriveCursor cursor) {
    long offset = cursor.nextOpen(searched.getOrDefault(partition, 0L));
    if (offset >= log.end(partition) || call.context().isCancelled()) {
      return CompletableFuture.completedFuture(Ok.OK);
    }
    return parts
        .store()
        .read(log, partition, offset, log.end(partition), 0)
        .thenComposeAsync(
            stretch -> {
              stretch.letters().stream()
                  .filter(letter -> !cursor.isDone(letter.getId().getOffset()))
                  .forEach(this::notePending);
              searched.put(partition, stretch.to());
              return search(partition, cursor);
            },
            Async.timer(parts.broker()));
  }

  private void notePending(DeadLetter letter) {
    DeadLetterId id = letter.getId();
    if (isWanted(letter)) {
      letters
          .computeIfAbsent(letter.getOffset(), _ -> new ArrayList<>())
          .add(new Found(id, afterPending.getOrDefault(id.getPartition(), 0L)));
    }
    afterPending.put(id.getPartition(), id.getOffset() + 1);
  }

  private boolean isWanted(DeadLetter letter) {
    return letter.getTopic().equals(request.getTopic())
        && letter.getPartition() == request.getPartition()
        && wanted.contains(letter.getOffset())
        && LetterRedrive.mayHaveOriginal(parts.broker().image(), log.group(), letter);
  }

  /** Reopens the jobs, in the group's turn. */
  CompletableFuture<RedriveResponse> run() {
    return jobs.probe(request, call)
        .thenCompose(probed -> {
          outcomes.putAll(probed);
          wanted.removeAll(probed.keySet());
          probed.forEach((offset, outcome) -> {
            if (outcome != RedriveOutcome.REDRIVE_OUTCOME_UNFINISHED) {
              letters.remove(offset);
            }
          });
          return parts.store().refresh(log);
        })
        .thenCompose(latest -> {
          log = latest;
          return parts.store().cursors(log);
        })
        .thenCompose(cursors -> search(cursors).thenCompose(found -> redrive(cursors)));
  }

  private CompletableFuture<RedriveResponse> redrive(List<RedriveCursor> cursors) {
    if (call.context().isCancelled()) {
      // The search may be incomplete.
      return CompletableFuture.failedFuture(
          Contexts.statusFromCancelled(call.context()).asRuntimeException());
    }
    // Another redrive may have taken a letter since the search, and its job with it.
    letters.forEach((offset, found) -> {
      if (found.removeIf(one -> cursors.get(one.id.getPartition()).isDone(one.id.getOffset()))
          && found.isEmpty()) {
        outcomes.put(offset, RedriveOutcome.REDRIVE_OUTCOME_UNFINISHED);
      }
    });
    List<Found> pending = letters.values().stream().flatMap(List::stream).toList();
    if (parts.store().packsMarks() && !haveRoom(pending, cursors)) {
      return Async.refused(tooScattered());
    }
    return redriveLetters(pending, cursors)
        .thenCompose(done -> reopenOthers())
        .exceptionally(thrown -> {
          throw failed(Async.errorOf(thrown));
        })
        .thenApply(done -> answer());
  }

  /** Tries the marks on copies, so that a call which is too large changes nothing. */
  private static boolean haveRoom(List<Found> pending, List<RedriveCursor> cursors) {
    List<RedriveCursor> trials = cursors.stream().map(RedriveCursor::copy).toList();
    for (Found one :
        pending.stream().sorted(Comparator.comparingLong(each -> each.id.getOffset())).toList()) {
      RedriveCursor trial = trials.get(one.id.getPartition());
      trial.markDone(one.since, one.id.getOffset());
      if (trial.room(List.of(one.id.getOffset())) == 0) {
        return false;
      }
      trial.markDone(one.id.getOffset());
    }
    return true;
  }

  private CompletableFuture<Ok> redriveLetters(List<Found> pending, List<RedriveCursor> cursors) {
    if (pending.isEmpty()) {
      return CompletableFuture.completedFuture(Ok.OK);
    }
    RedriveDeadLettersRequest.Builder selection =
        RedriveDeadLettersRequest.newBuilder().setGroup(log.group());
    pending.forEach(one -> selection.addIds(one.id));
    var noting =
        new LetterHandler.Parts(parts.broker(), parts.store(), this::reopen, parts.republisher());
    // The caller learns nothing about the letters, so it needs no right to read them.
    CallContext own = CallContext.detached(QueueRights.brokerFor(call.caller()), call.context());
    return new LetterRedrive(noting, log, cursors, selection.build(), own)
        .run()
        .thenApply(done -> Ok.OK);
  }

  /** Until the upgrade is finished, the notes hold few marks, and a letter may stay pending. */
  private CompletableFuture<RedriveResponse> reopenOthers() {
    boolean needsMarks = parts.store().packsMarks();
    List<Long> others =
        wanted.stream()
            .filter(offset -> !outcomes.containsKey(offset))
            .filter(offset -> !needsMarks || !letters.containsKey(offset))
            .toList();
    return others.isEmpty() || failure != null
        ? CompletableFuture.completedFuture(RedriveResponse.getDefaultInstance())
        : reopen(request.toBuilder().clearOffsets().addAllOffsets(others).build(), call);
  }

  /** Calls the lane once for each job, because a worker may finish it before its second letter. */
  private CompletableFuture<RedriveResponse> reopen(RedriveRequest some, CallContext context) {
    List<Long> fresh =
        some.getOffsetsList().stream().distinct().filter(o -> !outcomes.containsKey(o)).toList();
    CompletableFuture<RedriveResponse> called =
        fresh.isEmpty()
            ? CompletableFuture.completedFuture(RedriveResponse.getDefaultInstance())
            : parts
                .reopener()
                .reopen(some.toBuilder().clearOffsets().addAllOffsets(fresh).build(), context);
    return called
        .whenComplete((response, thrown) -> {
          if (thrown != null) {
            failure = Async.errorOf(thrown);
          }
        })
        .thenApply(response -> {
          for (int i = 0; i < fresh.size(); i++) {
            outcomes.put(fresh.get(i), response.getOutcomes(i));
          }
          return RedriveResponse.newBuilder()
              .addAllOutcomes(some.getOffsetsList().stream().map(outcomes::get).toList())
              .build();
        });
  }

  private BrokerError tooScattered() {
    return BrokerError.of(
        ErrorReason.ERROR_REASON_GROUP_LIMIT,
        "Too many scattered dead letters of '"
            + SafeText.of(log.topic().name())
            + "' would be done. A partition tracks about "
            + RANGES_TRACKED
            + " separate ranges, and fewer if they are far apart; redrive the oldest letters first",
        "group",
        SafeText.of(log.group()),
        "resource",
        "ranges of redriven dead letters",
        "limit",
        RANGES_TRACKED);
  }

  /** The lane's failure comes first, because it may say that the lane's answer was lost. */
  private BrokerException failed(BrokerError other) {
    BrokerError error = failure == null ? other : failure;
    return new BrokerException(
        outcomes.containsValue(RedriveOutcome.REDRIVE_OUTCOME_REOPENED)
            ? error.with(Failures.OUTCOME, "UNKNOWN")
            : error);
  }

  /** A job without an outcome has a letter for whose mark there was no room. */
  private RedriveResponse answer() {
    if (failure != null) {
      throw failed(failure);
    }
    if (!outcomes.keySet().containsAll(wanted)) {
      throw failed(tooScattered());
    }
    RedriveResponse.Builder answer = RedriveResponse.newBuilder();
    for (long offset : request.getOffsetsList()) {
      answer.addOutcomes(Objects.requireNonNull(outcomes.get(offset)));
      outcomes.replace(
          offset,
          RedriveOutcome.REDRIVE_OUTCOME_REOPENED,
          RedriveOutcome.REDRIVE_OUTCOME_UNFINISHED);
    }
    return answer.build();
  }
}
