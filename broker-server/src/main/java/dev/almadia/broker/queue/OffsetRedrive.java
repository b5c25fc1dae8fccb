// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.queue;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Failures;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.codec.text.RedriveCursor;
import dev.almadia.v1.DeadLetter;
import dev.almadia.v1.DeadLetterId;
import dev.almadia.v1.RedriveDeadLettersRequest;
import dev.almadia.v1.RedriveOutcome;
import dev.almadia.v1.RedriveRequest;
import dev.almadia.v1.RedriveResponse;
import io.grpc.Contexts;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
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
 */
final class OffsetRedrive {
  private final LetterHandler.Parts parts;
  private final LetterStore.Log log;
  private final RedriveRequest request;
  private final CallContext call;
  private final Set<Long> wanted;

  /** The pending letters that the search has found, by the offset of their job. */
  private final Map<Long, List<DeadLetterId>> letters = new TreeMap<>();

  private final Map<Long, RedriveOutcome> outcomes = new HashMap<>();
  private @Nullable BrokerError failure;

  OffsetRedrive(
      LetterHandler.Parts parts, LetterStore.Log log, RedriveRequest request, CallContext call) {
    this.parts = parts;
    this.log = log;
    this.request = request;
    this.call = call;
    this.wanted = new TreeSet<>(request.getOffsetsList());
  }

  /** Finds the letters. It changes nothing, so it needs no turn. */
  CompletableFuture<Ok> search() {
    // Letters go to this partition, unless the dead-letter topic has grown since.
    int likely = request.getPartition() % log.partitions();
    List<Integer> partitions =
        IntStream.range(0, log.partitions())
            .mapToObj(i -> (likely + i) % log.partitions())
            .toList();
    return parts
        .store()
        .cursors(log)
        .thenCompose(cursors ->
            Async.inTurn(parts.broker(), partitions, one -> search(one, cursors.get(one), 0)));
  }

  private CompletableFuture<Ok> search(int partition, RedriveCursor cursor, long from) {
    long offset = cursor.nextOpen(from);
    if (offset >= log.end(partition)
        || letters.size() == wanted.size()
        || call.context().isCancelled()) {
      return CompletableFuture.completedFuture(Ok.OK);
    }
    return parts
        .store()
        .read(log, partition, offset, log.end(partition), 0)
        .thenComposeAsync(
            stretch -> {
              stretch.letters().stream()
                  .filter(letter -> isWanted(letter) && !cursor.isDone(letter.getId().getOffset()))
                  .forEach(letter ->
                      letters
                          .computeIfAbsent(letter.getOffset(), _ -> new ArrayList<>())
                          .add(letter.getId()));
              return search(partition, cursor, stretch.to());
            },
            Async.timer(parts.broker()));
  }

  private boolean isWanted(DeadLetter letter) {
    return letter.getTopic().equals(request.getTopic())
        && letter.getPartition() == request.getPartition()
        && wanted.contains(letter.getOffset())
        && LetterRedrive.mayHaveOriginal(parts.broker().image(), log.group(), letter);
  }

  /** Reopens the jobs, in the group's turn. */
  CompletableFuture<RedriveResponse> run() {
    if (call.context().isCancelled()) {
      // The search may be incomplete.
      return CompletableFuture.failedFuture(
          Contexts.statusFromCancelled(call.context()).asRuntimeException());
    }
    List<Long> others = wanted.stream().filter(offset -> !letters.containsKey(offset)).toList();
    return redriveLetters()
        .thenCompose(done ->
            others.isEmpty() || failure != null
                ? CompletableFuture.completedFuture(RedriveResponse.getDefaultInstance())
                : reopen(request.toBuilder().clearOffsets().addAllOffsets(others).build(), call))
        .exceptionally(thrown -> {
          throw failed(Async.errorOf(thrown));
        })
        .thenApply(done -> answer());
  }

  private CompletableFuture<Ok> redriveLetters() {
    if (letters.isEmpty()) {
      return CompletableFuture.completedFuture(Ok.OK);
    }
    RedriveDeadLettersRequest.Builder selection =
        RedriveDeadLettersRequest.newBuilder().setGroup(log.group());
    letters.values().forEach(selection::addAllIds);
    var noting = new LetterHandler.Parts(parts.broker(), parts.store(), this::reopen);
    // The caller learns nothing about the letters, so it needs no right to read them.
    CallContext own = CallContext.detached(QueueRights.brokerFor(call.caller()), call.context());
    return parts
        .store()
        .cursors(log)
        .thenCompose(cursors -> {
          // Another redrive may have taken a letter since the search, and its job with it.
          letters.forEach((offset, ids) -> {
            if (ids.stream()
                .allMatch(id -> cursors.get(id.getPartition()).isDone(id.getOffset()))) {
              outcomes.put(offset, RedriveOutcome.REDRIVE_OUTCOME_UNFINISHED);
            }
          });
          return new LetterRedrive(noting, log, cursors, selection.build(), own).run();
        })
        .thenApply(done -> Ok.OK);
  }

  /** Calls the lane, and notes what it says. */
  private CompletableFuture<RedriveResponse> reopen(RedriveRequest some, CallContext context) {
    return parts
        .reopener()
        .reopen(some, context)
        .whenComplete((response, thrown) -> {
          if (thrown != null) {
            failure = Async.errorOf(thrown);
            return;
          }
          for (int i = 0; i < some.getOffsetsCount(); i++) {
            outcomes.putIfAbsent(some.getOffsets(i), response.getOutcomes(i));
          }
        });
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
    RedriveResponse.Builder answer = RedriveResponse.newBuilder();
    for (long offset : request.getOffsetsList()) {
      answer.addOutcomes(outcomes.getOrDefault(offset, RedriveOutcome.REDRIVE_OUTCOME_LATER));
      outcomes.replace(
          offset,
          RedriveOutcome.REDRIVE_OUTCOME_REOPENED,
          RedriveOutcome.REDRIVE_OUTCOME_UNFINISHED);
    }
    return answer.build();
  }
}
