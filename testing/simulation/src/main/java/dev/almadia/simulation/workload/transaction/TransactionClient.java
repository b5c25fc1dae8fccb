// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.transaction;

import com.google.protobuf.ByteString;
import dev.almadia.history.PartitionId;
import dev.almadia.history.Recorder;
import dev.almadia.history.Transaction;
import dev.almadia.history.Transaction.Step;
import dev.almadia.history.Transaction.Verdict;
import dev.almadia.simulation.kernel.SimRandom;
import dev.almadia.simulation.workload.Countdown;
import dev.almadia.simulation.workload.KnownTopic;
import dev.almadia.v1.BeginTransactionRequest;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * Runs one transaction after the other, and ends each in a random way: it commits once, twice, late
 * or never, aborts, or races against the deadline. Clients of one role share their producer or
 * group.
 */
final class TransactionClient {
  private static final List<Integer> TIMEOUTS_MILLIS = List.of(300, 1_000, 1_000, 3_000, 3_000);
  private static final int LATE_MILLIS_MAX = 4_000;
  private static final int COMMITS_MAX = 3;

  enum Role {
    /** Writes to any partitions. */
    WRITER,
    /** Writes to one partition, which decides by itself. */
    ONLY,
    /** Moves an amount between two accounts. */
    BANK,
    /** Imports an outside source as a named producer, with its position in the note. */
    NAMED,
    /** Advances a group by compared offsets. */
    OFFSETS
  }

  private final TransactionCaller caller;
  private final SimRandom random;
  private final Role role;
  private final long pauseMillis;
  private ByteString nextHandle = ByteString.EMPTY;
  private int timeoutMillis;
  private long begunMillis;

  /** The epoch of a named producer; 0 if it must take over to learn its position. */
  private long epoch;

  private long position;

  TransactionClient(TransactionCaller caller, Role role, long pauseMillis) {
    this.caller = caller;
    this.random = caller.random();
    this.role = role;
    this.pauseMillis = pauseMillis;
  }

  /** Starts the next transaction after a pause. */
  void next() {
    if (!caller.world().isStopping()) {
      caller.afterPause(random.between(1, 2 * pauseMillis), this::run);
    }
  }

  private void run() {
    switch (role) {
      case WRITER -> anonymous(this::fill);
      case BANK -> anonymous(this::transfer);
      case ONLY -> only();
      case NAMED -> named();
      case OFFSETS -> offsets();
    }
  }

  private ClientTransaction transaction(ByteString handle) {
    return new ClientTransaction(caller, role.name().toLowerCase(Locale.ROOT), handle);
  }

  private BeginTransactionRequest.Builder timed(BeginTransactionRequest.Builder request) {
    timeoutMillis = random.pick(TIMEOUTS_MILLIS);
    begunMillis = caller.caller().process().wallMillis();
    return request.setTimeoutMs(timeoutMillis);
  }

  private void begin(BeginTransactionRequest.Builder request, Consumer<ClientTransaction> then) {
    ByteString handle = nextHandle;
    nextHandle = ByteString.EMPTY;
    if (!handle.isEmpty() && !request.hasOnly() && random.chance(0.5)) {
      then.accept(transaction(handle));
    } else {
      caller.begin(
          timed(request), begun -> then.accept(transaction(begun.getTransaction())), this::failed);
    }
  }

  private void failed() {
    epoch = 0;
    nextHandle = ByteString.EMPTY;
    next();
  }

  private void anonymous(Consumer<ClientTransaction> content) {
    if (random.chance(0.1)) {
      ClientTransaction atomic = transaction(ByteString.EMPTY);
      content.accept(atomic);
      atomic.commit(this::next);
      return;
    }
    begin(
        BeginTransactionRequest.newBuilder(),
        transaction -> {
          content.accept(transaction);
          send(transaction);
        });
  }

  private void fill(ClientTransaction transaction) {
    for (int targets = random.between(1, 2); targets > 0; targets--) {
      KnownTopic topic = random.pick(caller.shared().topics());
      fill(transaction, topic, random.between(StagedWrite.BY_KEY, topic.partitions() - 1));
    }
  }

  private void fill(ClientTransaction transaction, KnownTopic topic, int partition) {
    for (int writes = random.chance(0.25) ? random.between(2, 4) : 1; writes > 0; writes--) {
      transaction.write(topic, partition, 0);
    }
  }

  private void transfer(ClientTransaction transaction) {
    KnownTopic accounts = caller.shared().ledger;
    int from = random.below(accounts.partitions());
    long amount = random.between(1, 1_000);
    transaction.write(accounts, from, -amount);
    transaction.write(accounts, (from + 1) % accounts.partitions(), amount);
  }

  private void only() {
    KnownTopic topic = random.pick(caller.shared().topics());
    PartitionId target = topic.partition(random.below(topic.partitions()));
    begin(
        BeginTransactionRequest.newBuilder().setOnly(TransactionCaller.nameOf(target)),
        transaction -> {
          fill(transaction, topic, target.partition());
          if (random.chance(0.7)) {
            send(transaction);
            return;
          }
          caller.latest(
              target,
              end -> {
                transaction.request().setExpectedNextOffset(Math.max(0, end));
                send(transaction);
              });
        });
  }

  private void named() {
    BeginTransactionRequest.Builder request =
        BeginTransactionRequest.newBuilder()
            .setProducerId(caller.shared().importer)
            .setProducerEpoch(epoch);
    if (epoch != 0) {
      begin(request, this::importNext);
      return;
    }
    Recorder.Begun<Transaction> takeover = caller.resume(caller.shared().importer);
    caller.begin(
        timed(request),
        begun -> {
          epoch = begun.getProducerEpoch();
          position = begun.getNote().isEmpty() ? 0 : Long.parseLong(begun.getNote());
          takeover.complete(call ->
              call.resumed(epoch, List.of(new Step(Transaction.OUTSIDE, position, position))));
          importNext(transaction(begun.getTransaction()));
        },
        this::failed);
  }

  private void importNext(ClientTransaction transaction) {
    long from = position;
    position += random.between(1, 100);
    transaction.covers(new Step(Transaction.OUTSIDE, from, position));
    transaction.request().setNote(Long.toString(position));
    fill(transaction);
    send(transaction);
  }

  private void offsets() {
    KnownTopic topic = caller.shared().input();
    Map<PartitionId, Long> committed = new TreeMap<>();
    Countdown reads =
        new Countdown(() ->
            begin(
                BeginTransactionRequest.newBuilder().setGroup(caller.shared().copiers),
                transaction -> {
                  committed.forEach((source, from) -> advance(transaction, source, from));
                  fill(transaction);
                  send(transaction);
                }));
    for (int partition = 0; partition < topic.partitions(); partition++) {
      PartitionId source = topic.partition(partition);
      if (random.chance(0.7)) {
        Runnable done = reads.add();
        caller.committedOffset(
            caller.shared().copiers,
            topic,
            partition,
            offset -> {
              committed.put(source, offset);
              done.run();
            },
            done);
      }
    }
    reads.start();
  }

  private void advance(ClientTransaction transaction, PartitionId source, long committed) {
    long from = Math.max(0, committed);
    long to = Math.min(from + random.between(1, 3), caller.world().acknowledgedEnd(source));
    if (to > from) {
      transaction.covers(new Step(source, from, to));
      transaction
          .request()
          .addOffsetsBuilder()
          .setSource(TransactionCaller.nameOf(source))
          .setFromOffset(committed)
          .setOffset(to);
    }
  }

  private void send(ClientTransaction transaction) {
    if (random.chance(0.15)) {
      end(transaction);
    } else {
      transaction.stage(
          role != Role.BANK && random.chance(0.15), () -> end(transaction), this::failed);
    }
  }

  private void end(ClientTransaction transaction) {
    Runnable commit = () -> transaction.commit(() -> {});
    Runnable race =
        () -> {
          transaction.abort(() -> {});
          commit.run();
        };
    switch (random.below(20)) {
      case 0 -> failed(); // The client dies before its commit.
      case 1 -> transaction.abort(this::failed);
      case 2, 3 -> abandon(random.below(LATE_MILLIS_MAX), commit);
      case 4 -> abandon(0, race);
      case 5, 9 ->
          abandon(
              begunMillis
                  + timeoutMillis
                  - caller.caller().process().wallMillis()
                  + random.between(0, 1),
              race);
      case 6 -> {
        commit.run();
        commit(transaction, COMMITS_MAX);
      }
      case 7, 8 -> chain(transaction);
      default -> commit(transaction, random.between(1, COMMITS_MAX));
    }
  }

  /** Sends two chained commits at nearly the same time. Sometimes it aborts the first instead. */
  private void chain(ClientTransaction first) {
    caller.begin(
        BeginTransactionRequest.newBuilder().setLike(first.request().getTransaction()),
        begun -> {
          ClientTransaction second =
              new ClientTransaction(caller, "chained", begun.getTransaction());
          second.follow(first);
          second.stage(
              false,
              () -> {
                Consumer<Runnable> end = random.chance(0.2) ? first::abort : first::commit;
                caller.later(random.pick(List.of(0, 0, 5, 100)), () -> end.accept(() -> {}));
                caller.later(random.below(2), () -> commit(second, 2));
              },
              this::failed);
        },
        this::failed);
  }

  /** Goes on as after a restart, while a call of the old instance is still to come. */
  private void abandon(long delayMillis, Runnable call) {
    caller.later(Math.max(0, delayMillis), call);
    failed();
  }

  private void commit(ClientTransaction transaction, int attempts) {
    // The timeout of the next handle runs from the commit.
    begunMillis = caller.caller().process().wallMillis();
    transaction.commit(() -> {
      if (transaction.verdict() == Verdict.UNKNOWN && attempts > 1) {
        caller.later(random.between(1, pauseMillis), () -> commit(transaction, attempts - 1));
      } else {
        ended(transaction);
      }
    });
  }

  private void ended(ClientTransaction transaction) {
    if (random.chance(0.2) && !caller.world().isStopping()) {
      List<Runnable> calls =
          List.of(
              () -> transaction.commit(() -> {}),
              () -> transaction.abort(() -> {}),
              transaction::describe,
              transaction::commitOtherReceipts);
      caller.later(random.chance(0.5) ? 0 : random.below(LATE_MILLIS_MAX), random.pick(calls));
    }
    if (transaction.verdict() == Verdict.COMMITTED) {
      nextHandle = transaction.nextHandle();
      next();
    } else {
      failed();
    }
  }
}
