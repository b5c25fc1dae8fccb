// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.queue;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.core.Failures;
import dev.almadia.broker.core.SafeText;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.QueueImage;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.v1.DeadLetter;
import dev.almadia.v1.DeadLetterId;
import dev.almadia.v1.Record;
import dev.almadia.v1.RecordSet;
import dev.almadia.v1.RedriveDeadLettersRequest;
import dev.almadia.v1.RedriveDeadLettersResponse;
import dev.almadia.v1.RedriveOutcome;
import dev.almadia.v1.RedriveRequest;
import dev.almadia.v1.RedriveResponse;
import dev.almadia.v1.TopicPartition;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * The work of one call of RedriveDeadLetters. One step at a time; nothing blocks.
 *
 * <p>It reopens some originals or produces their copies, and only then marks their letters. A crash
 * between the two leaves letters in the list whose jobs run, and never hides a letter whose job
 * does not.
 */
final class LetterRedrive {
  /** A call with {@code all} ends after so many reads, or after a window of letters. */
  private static final int READS_MAX = 32;

  /** It also ends after so many bytes of copies, so that a quota can slow the next call. */
  private static final long COPY_BYTES_MAX = 1 << 20;

  /** Calls Redrive. */
  interface Reopener {
    CompletableFuture<RedriveResponse> reopen(RedriveRequest request, CallContext call);
  }

  private final LetterHandler.Parts parts;
  private final LetterStore.Log log;
  private final List<RedriveCursor> cursors;
  private final RedriveDeadLettersRequest request;
  private final CallContext call;
  private final RedriveDeadLettersResponse.Builder answer = RedriveDeadLettersResponse.newBuilder();
  private boolean hasCommitted;
  private boolean lacksRoom;

  LetterRedrive(
      LetterHandler.Parts parts,
      LetterStore.Log log,
      List<RedriveCursor> cursors,
      RedriveDeadLettersRequest request,
      CallContext call) {
    this.parts = parts;
    this.log = log;
    this.cursors = cursors;
    this.request = request;
    this.call = call;
  }

  CompletableFuture<RedriveDeadLettersResponse> run() {
    if (request.getAll()) {
      LetterWalk walk = new LetterWalk(log, request.getPageToken(), true);
      String start = walk.token();
      return redriveAll(walk, READS_MAX)
          .thenApply(done ->
              answer
                  .setNextPageToken(walk.token())
                  .setRetryPageToken(lacksRoom ? start : "")
                  .build());
    }
    TreeMap<Integer, TreeSet<Long>> selected = new TreeMap<>();
    for (DeadLetterId id : request.getIdsList()) {
      if (id.getPartition() < 0 || id.getPartition() >= log.partitions()) {
        return Async.refused(
            Errors.partitionNotFound(log.topic().name(), id.getPartition(), log.partitions()));
      }
      selected.computeIfAbsent(id.getPartition(), none -> new TreeSet<>()).add(id.getOffset());
    }
    return Async.inTurn(
            parts.broker(),
            List.copyOf(selected.entrySet()),
            one -> redriveSelected(one.getKey(), one.getValue()))
        .thenApply(done -> answer.clearForeign().build());
  }

  private CompletableFuture<Ok> redriveAll(LetterWalk walk, int readsLeft) {
    int handled = doneCount() + answer.getLeft();
    if (!walk.maybeFindOpen(cursors)
        || readsLeft == 0
        || handled >= RedriveCursor.WINDOW
        || answer.getRepublishedBytes() >= COPY_BYTES_MAX
        || call.context().isCancelled()) {
      return CompletableFuture.completedFuture(Ok.OK);
    }
    return parts
        .store()
        .read(log, walk.partition(), walk.offset(), walk.end(), RedriveCursor.WINDOW - handled)
        .thenCompose(stretch -> {
          walk.moveTo(stretch.to());
          return new Window(walk.partition(), stretch.from(), stretch).redrive(any -> true);
        })
        .thenCompose(done -> redriveAll(walk, readsLeft - 1));
  }

  private CompletableFuture<Ok> redriveSelected(int partition, SortedSet<Long> offsets) {
    RedriveCursor cursor = cursors.get(partition);
    for (var each = offsets.iterator(); each.hasNext(); ) {
      long offset = each.next();
      if (cursor.isDone(offset)) {
        answer.setSkipped(answer.getSkipped() + 1);
        each.remove();
      } else if (offset >= log.end(partition)) {
        leaveUnknown(partition, offset);
        each.remove();
      }
    }
    if (offsets.isEmpty() || call.context().isCancelled()) {
      return CompletableFuture.completedFuture(Ok.OK);
    }
    long from = offsets.first();
    long to = offsets.headSet(from + LetterStore.SPAN_MAX).last() + 1;
    return parts
        .store()
        .read(log, partition, from, to, RedriveCursor.WINDOW)
        .thenCombine(
            withoutLettersSince(partition, from),
            (stretch, start) -> new Window(partition, start, stretch))
        .thenCompose(window -> {
          Set<Long> these = new TreeSet<>(offsets.headSet(window.to));
          offsets.removeAll(these);
          these.stream()
              .filter(offset -> !window.open.containsKey(offset))
              .forEach(offset -> leaveUnknown(partition, offset));
          return window.redrive(these::contains);
        })
        .thenCompose(done -> redriveSelected(partition, offsets));
  }

  /** The end of the last mark if no letter lies between it and this offset; else this offset. */
  private CompletableFuture<Long> withoutLettersSince(int partition, long offset) {
    long since = cursors.get(partition).openSince(offset);
    return since == offset || offset - since > LetterStore.SPAN_MAX
        ? CompletableFuture.completedFuture(offset)
        : parts
            .store()
            .read(log, partition, since, offset, 1)
            .thenApply(gap -> gap.letters().isEmpty() && gap.to() == offset ? since : offset);
  }

  private void leaveUnknown(int partition, long offset) {
    leave(
        nameOf(log.topic().name(), partition, offset)
            + " is no dead letter of this group; 'almadia queues dead-letters' lists them");
  }

  private void leave(String advice) {
    answer.setLeft(answer.getLeft() + 1);
    if (answer.getAdvice().isEmpty()) {
      answer.setAdvice(advice);
    }
  }

  static String noRoomFor(String job) {
    return "The queue has no room for " + job + "; start workers or raise max_open, and try again";
  }

  static String nameOf(String topic, int partition, long offset) {
    return SafeText.of(topic) + "/" + partition + "@" + offset;
  }

  private static String originalOf(DeadLetter letter) {
    return nameOf(letter.getTopic(), letter.getPartition(), letter.getOffset());
  }

  private static TopicPartition sourceOf(DeadLetter letter) {
    return TopicPartition.newBuilder()
        .setTopic(letter.getTopic())
        .setPartition(letter.getPartition())
        .build();
  }

  /** A topic that was created after the letter has other records at its offsets. */
  static boolean mayHaveOriginal(MetadataImage image, String group, DeadLetter letter) {
    QueueImage queue = QueueImage.find(image, group, letter.getTopic());
    return queue != null
        && letter.getPartition() < queue.topic().partitions().size()
        && queue.topic().createTimeMs() <= letter.getAppendTimeMs();
  }

  private boolean mayHaveOriginal(DeadLetter letter) {
    return mayHaveOriginal(parts.broker().image(), log.group(), letter);
  }

  /** Precedes each step. The marks of a step that has reopened jobs are stored in any case. */
  private void requireRights(List<DeadLetter> letters) {
    Stream<String> sources =
        letters.stream().filter(this::mayHaveOriginal).map(DeadLetter::getTopic).distinct();
    try {
      parts
          .rights()
          .requireRedrive(
              call, log, Stream.concat(Stream.of(log.topic().name()), sources).toList());
    } catch (BrokerException e) {
      throw failed(e.error());
    }
  }

  private int doneCount() {
    return answer.getRedriven() + answer.getRepublished() + answer.getSkipped();
  }

  /** A call that has done some letters must not claim that it had no effect. */
  private BrokerException failed(BrokerError error) {
    return new BrokerException(doneCount() == 0 ? error : error.with(Failures.OUTCOME, "UNKNOWN"));
  }

  /** Offsets of one partition, of which all letters are known. */
  private final class Window {
    private final int partition;
    private final RedriveCursor cursor;
    private final long from;
    private final long to;

    /** The letters that are not done, by offset. */
    private final TreeMap<Long, DeadLetter> open = new TreeMap<>();

    /** The cursor as it was last stored. */
    private RedriveCursor stored;

    private final Map<Long, Record> copies;

    /** The letters of the present part whose copies are still to be produced, by partition. */
    private final Map<TopicPartition, List<DeadLetter>> toRepublish = new LinkedHashMap<>();

    Window(int partition, long from, LetterStore.Stretch stretch) {
      this.partition = partition;
      this.cursor = cursors.get(partition);
      this.stored = cursor.copy();
      this.from = from;
      this.to = stretch.to();
      this.copies = stretch.copies();
      stretch.letters().stream()
          .filter(letter -> !cursor.isDone(letter.getId().getOffset()))
          .forEach(letter -> open.put(letter.getId().getOffset(), letter));
    }

    CompletableFuture<Ok> redrive(Predicate<Long> isWanted) {
      List<Long> wanted = open.keySet().stream().filter(isWanted).toList();
      if (request.getValidateOnly()) {
        requireRights(List.of());
        long pending = LongStream.range(from, to).filter(one -> !cursor.isDone(one)).count();
        answer
            .setLeft(answer.getLeft() + wanted.size())
            .setForeign(answer.getForeign() + pending - open.size());
        return CompletableFuture.completedFuture(Ok.OK);
      }
      requireRights(wanted.stream().map(this::letterAt).toList());
      passOverOthers();
      // If marks cannot be stored, each call would reopen the same records.
      CompletableFuture<Ok> proven =
          hasCommitted || wanted.isEmpty() ? CompletableFuture.completedFuture(Ok.OK) : commit();
      return proven.thenCompose(ok -> redriveInParts(wanted)).thenCompose(ok -> save());
    }

    private DeadLetter letterAt(long offset) {
      return Objects.requireNonNull(open.get(offset));
    }

    /** Each part is so small that the note holds its marks, whichever letters stay. */
    private CompletableFuture<Ok> redriveInParts(List<Long> wanted) {
      for (int i = 0; i < wanted.size(); i++) {
        List<Long> rest = wanted.subList(i, wanted.size());
        int count = cursor.room(rest);
        if (count > 0) {
          return reopen(rest.subList(0, count).stream().map(this::letterAt).toList())
              .thenCompose(ok -> save())
              .thenCompose(ok -> republish())
              .thenComposeAsync(
                  ok -> redriveInParts(List.copyOf(rest.subList(count, rest.size()))),
                  Async.timer(parts.broker()));
        }
        leave(
            "Too many scattered dead letters of "
                + log.topic().name()
                + "/"
                + partition
                + " are done to remember another one; redrive or skip the oldest ones first");
      }
      return CompletableFuture.completedFuture(Ok.OK);
    }

    private CompletableFuture<Ok> reopen(List<DeadLetter> letters) {
      requireRights(letters);
      Map<TopicPartition, List<DeadLetter>> bySource = new LinkedHashMap<>();
      for (DeadLetter letter : letters) {
        if (mayHaveOriginal(letter)) {
          bySource.computeIfAbsent(sourceOf(letter), none -> new ArrayList<>()).add(letter);
        } else {
          settle(letter, RedriveOutcome.REDRIVE_OUTCOME_GONE);
        }
      }
      List<List<DeadLetter>> lanes = List.copyOf(bySource.values());
      return Async.all(lanes.stream().map(this::reopenInLane).toList())
          .thenApply(results -> {
            for (int i = 0; i < lanes.size(); i++) {
              settle(lanes.get(i), results.get(i));
            }
            return Ok.OK;
          });
    }

    private CompletableFuture<Decision<RedriveResponse>> reopenInLane(List<DeadLetter> letters) {
      RedriveRequest.Builder redrive =
          RedriveRequest.newBuilder()
              .setGroup(log.group())
              .setTopic(letters.get(0).getTopic())
              .setPartition(letters.get(0).getPartition());
      letters.forEach(letter -> redrive.addOffsets(letter.getOffset()));
      return Async.decided(
          parts.reopener().reopen(redrive.build(), LetterStore.CALL.in(call.context().fork())));
    }

    private void settle(List<DeadLetter> letters, Decision<RedriveResponse> result) {
      for (int i = 0; i < letters.size(); i++) {
        if (result.isRefused()) {
          leave(
              "The redrive of "
                  + originalOf(letters.get(i))
                  + " failed, so try it again: "
                  + result.error().message());
        } else {
          settle(letters.get(i), result.value().getOutcomes(i));
        }
      }
    }

    private void settle(DeadLetter letter, RedriveOutcome outcome) {
      switch (outcome) {
        case REDRIVE_OUTCOME_REOPENED -> {
          answer.setRedriven(answer.getRedriven() + 1);
          if (!request.getAll()) {
            answer.addReopened(originalOf(letter));
          }
        }
        case REDRIVE_OUTCOME_UNFINISHED ->
            answer.setRedriven(answer.getRedriven() + 1).setUnfinished(answer.getUnfinished() + 1);
        case REDRIVE_OUTCOME_GONE -> {
          boolean hasCopy = copies.containsKey(letter.getId().getOffset());
          Optional<String> obstacle = parts.republisher().obstacle(log.group(), letter, hasCopy);
          if (request.getRepublish() && obstacle.isEmpty()) {
            toRepublish.computeIfAbsent(sourceOf(letter), _ -> new ArrayList<>()).add(letter);
            return;
          }
          if (!request.getSkipGone()) {
            leave(
                "The original "
                    + originalOf(letter)
                    + " is gone"
                    + obstacle.map(why -> ", and " + why).orElse("")
                    + "; to 'almadia queues redrive', add "
                    + (obstacle.isEmpty() ? "--republish to produce its copy, or " : "")
                    + "--skip-gone");
            return;
          }
          answer.setSkipped(answer.getSkipped() + 1);
        }
        case REDRIVE_OUTCOME_LATER, REDRIVE_OUTCOME_UNSPECIFIED, UNRECOGNIZED -> {
          lacksRoom = true;
          leave(noRoomFor(originalOf(letter)));
          return;
        }
      }
      markDone(letter);
    }

    private void markDone(DeadLetter letter) {
      cursor.markDone(letter.getId().getOffset());
      open.remove(letter.getId().getOffset());
    }

    private CompletableFuture<Ok> republish() {
      var targets = List.copyOf(toRepublish.values());
      toRepublish.clear();
      return Async.inTurn(parts.broker(), targets, this::republish);
    }

    /** Each batch is marked before the next, so a call after a refusal produces no copy twice. */
    private CompletableFuture<Ok> republish(List<DeadLetter> letters) {
      if (letters.isEmpty()) {
        return CompletableFuture.completedFuture(Ok.OK);
      }
      TopicPartition target = sourceOf(letters.getFirst());
      List<Record> records = letters.stream().map(this::copyIn).toList();
      RecordSet batch = parts.republisher().firstBatch(target.getTopic(), records);
      int count = batch.getRecordsCount();
      return Async.decided(parts.republisher().produce(target, batch, call))
          .thenCompose(result -> {
            if (result.isRefused()) {
              throw failed(result.error());
            }
            letters.subList(0, count).forEach(this::markDone);
            answer
                .setRepublished(answer.getRepublished() + count)
                .setRepublishedBytes(answer.getRepublishedBytes() + batch.getSerializedSize());
            return save();
          })
          .thenComposeAsync(
              ok -> republish(letters.subList(count, letters.size())), Async.timer(parts.broker()));
    }

    private Record copyIn(DeadLetter letter) {
      return Objects.requireNonNull(copies.get(letter.getId().getOffset()));
    }

    /** Stores the marks, if they have changed. */
    private CompletableFuture<Ok> save() {
      passOverOthers();
      return cursor.offset() == stored.offset() && cursor.note().equals(stored.note())
          ? CompletableFuture.completedFuture(Ok.OK)
          : commit();
    }

    /** Marks the other records that touch a mark. Runs then join, so the note stays short. */
    private void passOverOthers() {
      for (long start = cursor.nextOpen(from); start < to; ) {
        Long letter = open.ceilingKey(start);
        long end = Math.min(cursor.nextDone(start), letter == null ? to : letter);
        if (end > start && (cursor.isDone(start - 1) || cursor.isDone(end))) {
          RedriveCursor trial = cursor.copy();
          trial.markDone(start, end);
          if (trial.fits()) {
            cursor.markDone(start, end);
            answer.setForeign(answer.getForeign() + end - start);
          }
        }
        start = cursor.nextOpen(Math.max(end, start + 1));
      }
    }

    private CompletableFuture<Ok> commit() {
      hasCommitted = true;
      stored = cursor.copy();
      return parts.store().commit(log, partition, stored, call.caller().principal());
    }
  }
}
