// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import com.google.protobuf.ByteString;
import dev.almadia.v1.LeasedRecord;
import dev.almadia.v1.QueueServiceGrpc;
import dev.almadia.v1.ReceiveRequest;
import dev.almadia.v1.ReceiveResponse;
import dev.almadia.v1.SettleRequest;
import dev.almadia.v1.SettleResult;
import dev.almadia.v1.Settlement;
import io.grpc.Status;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * The plain calls on one queue: a queue group on one topic. Thread-safe. Nothing renews the leases;
 * a {@link Worker} does that.
 *
 * <p>Calls are repeated on the next broker within the client's timeout, even after a lost answer.
 * The methods for one lease throw an {@link AlmadiaException} if it is not settled, such as
 * LEASE_LOST. A repeated accept succeeds.
 *
 * <p>An accept first waits for the records that the client has queued since the lease arrived. It
 * fails if one of them has failed, unless the program has waited for that record.
 */
public final class QueueClient {
  /** The most that one call may carry. */
  static final int SETTLEMENTS_MAX = 1_000;

  /** A broker that is silent for so long, beyond the wait that was asked for, is given up. */
  static final Duration ATTEMPT = Duration.ofSeconds(6);

  private static final Duration WAIT_MAX = Duration.ofSeconds(30);

  private final UnaryCalls calls;
  private final Duration timeout;
  private final LeaseMarks marks;
  private final String group;
  private final String topic;
  private final Removals removals;

  QueueClient(UnaryCalls calls, Duration timeout, LeaseMarks marks, String group, String topic) {
    this.marks = marks;
    this.calls = calls;
    this.timeout = timeout;
    this.group = group;
    this.topic = topic;
    this.removals =
        new Removals(
            topic, new FailureLog(LoggerFactory.getLogger(QueueClient.class), System::nanoTime));
  }

  /** The queue group. */
  public String group() {
    return group;
  }

  /** The topic. */
  public String topic() {
    return topic;
  }

  Removals removals() {
    return removals;
  }

  Duration timeout() {
    return timeout;
  }

  /**
   * Leases records of one partition. See {@link #receive(ReceiveRequest)}.
   *
   * @param maxRecords 1 to 1,000
   * @param wait how long to wait for the first record; up to 30 s
   */
  public ReceiveResponse receive(int maxRecords, Duration wait) {
    return receive(request(maxRecords, wait).build());
  }

  /**
   * Leases records of this queue, whichever the request names. Blocks for at most {@code
   * max_wait_ms} plus the client's timeout.
   *
   * @throws AlmadiaException on failure. The code is DATA_LOSS if a checksum does not match; all
   *     records of that answer then go back to the queue
   */
  public ReceiveResponse receive(ReceiveRequest request) {
    long waitMs = Math.max(0, Math.min(WAIT_MAX.toMillis(), request.getMaxWaitMs()));
    ReceiveResponse answer =
        checked(
            calls.receive(
                request.toBuilder().setGroup(group).setTopic(topic).build(),
                timeout.plusMillis(waitMs),
                ATTEMPT.plusMillis(waitMs)));
    removals.remember(answer);
    marks.remember(answer);
    return answer;
  }

  ReceiveResponse receiveOnce(int maxRecords, Duration wait, String worker, boolean isBusy) {
    ReceiveRequest request = request(maxRecords, wait).setWorker(worker).setBusy(isBusy).build();
    return checked(calls.receiveOnce(request, ATTEMPT.plus(wait)));
  }

  private ReceiveRequest.Builder request(int maxRecords, Duration wait) {
    if (maxRecords < 1 || maxRecords > SETTLEMENTS_MAX) {
      throw new IllegalArgumentException("maxRecords: 1 to 1,000");
    }
    if (wait.isNegative() || wait.compareTo(WAIT_MAX) > 0) {
      throw new IllegalArgumentException("wait: 0 to 30 s");
    }
    return ReceiveRequest.newBuilder()
        .setGroup(group)
        .setTopic(topic)
        .setMaxRecords(maxRecords)
        .setMaxWaitMs((int) wait.toMillis());
  }

  private ReceiveResponse checked(ReceiveResponse answer) {
    for (LeasedRecord record : answer.getRecordsList()) {
      if (!isIntact(record)) {
        String message =
            "the record at partition "
                + record.getPartition()
                + ", offset "
                + record.getOffset()
                + " has a checksum that does not match";
        // The damaged one backs off, so that its neighbours come without it. If this call fails,
        // the leases expire.
        List<Settlement> back =
            answer.getRecordsList().stream()
                .map(one ->
                    isIntact(one)
                        ? Settlements.giveBack(one.getLease())
                        : Settlements.release(one.getLease(), message))
                .toList();
        var unused = settleOnce(back, ATTEMPT);
        throw AlmadiaException.local(
            Status.Code.DATA_LOSS, message, Outcome.NOT_APPLIED, "Receive", "");
      }
    }
    return answer;
  }

  private static boolean isIntact(LeasedRecord leased) {
    ByteString bytes = leased.getRecord().getKey().concat(leased.getRecord().getValue());
    return Batches.crc32c(bytes) == leased.getCrc32C();
  }

  /** Finishes the record: its work is done. */
  public void accept(String lease) {
    settleOne(Settlements.accept(lease));
  }

  /**
   * Has the record delivered again after the group's back-off, unless this was its last delivery.
   */
  public void release(String lease) {
    settleOne(Settlements.release(lease, ""));
  }

  /** Releases the record with a delay of up to 7 days in place of the back-off. */
  public void release(String lease, Duration delay) {
    settleOne(Settlements.delay(lease, delay));
  }

  /**
   * Has the record delivered again after a delay of up to 7 days. The delivery does not count; see
   * {@link Job#postpone}. Retention is checked for the leases that this object has received.
   */
  public void postpone(String lease, Duration delay) {
    Settlement postpone = Settlements.postpone(lease, delay);
    AlmadiaException refusal = removals.check(postpone);
    if (refusal != null) {
      throw refusal;
    }
    settleOne(postpone);
  }

  /** Makes the record dead. Its dead letter carries the first 1,000 characters of the reason. */
  public void reject(String lease, String reason) {
    settleOne(Settlements.reject(lease, reason));
  }

  /** Starts the lease's period anew. */
  public void renew(String lease) {
    settleOne(Settlements.renew(lease));
  }

  /** Returns a record whose work has not begun. The delivery does not count. */
  public void giveBack(String lease) {
    settleOne(Settlements.giveBack(lease));
  }

  private void settleOne(Settlement settlement) {
    Settlements.check(settle(List.of(settlement)).get(0));
  }

  /**
   * Settles 1 to 1,000 leases. Those that fail for a passing cause are sent again, without the
   * others.
   *
   * @return one result for each settlement, in order; each may hold a failure
   * @throws AlmadiaException if no broker gave any result
   */
  public List<SettleResult> settle(List<Settlement> settlements) {
    List<Settlement> sent = new ArrayList<>();
    Map<Integer, SettleResult> refused = new TreeMap<>();
    AlmadiaException unstored = awaitOutput(settlements);
    for (Settlement settlement : settlements) {
      AlmadiaException refusal =
          unstored != null && Settlements.isFinal(settlement)
              ? unstored
              : removals.check(settlement);
      if (refusal == null) {
        sent.add(settlement);
      } else {
        refused.put(sent.size() + refused.size(), Settlements.resultOf(refusal));
      }
    }
    List<SettleResult> results = new ArrayList<>();
    if (refused.isEmpty() || !sent.isEmpty()) {
      results.addAll(settle(sent, ByteString.EMPTY));
    }
    refused.forEach(results::add);
    return List.copyOf(results);
  }

  /** Waits for the output of the jobs that end. Returns why it is not stored; null if it is. */
  private @Nullable AlmadiaException awaitOutput(List<Settlement> settlements) {
    long from =
        settlements.stream()
            .filter(Settlements::isFinal)
            .mapToLong(one -> marks.markOf(one.getLease()))
            .min()
            .orElse(Long.MAX_VALUE);
    CompletableFuture<Void> stored = marks.output().stored(from, marks.output().mark());
    try {
      stored.get(timeout.toNanos(), TimeUnit.NANOSECONDS);
      return null;
    } catch (ExecutionException e) {
      return ((AlmadiaException) Objects.requireNonNull(e.getCause()))
          .withOutcome(Outcome.NOT_APPLIED);
    } catch (TimeoutException e) {
      return notAccepted(
          Status.Code.DEADLINE_EXCEEDED,
          "the records that were sent for the job are not stored yet; accept it again");
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return notAccepted(Status.Code.CANCELLED, "interrupted");
    }
  }

  private static AlmadiaException notAccepted(Status.Code code, String message) {
    return AlmadiaException.local(code, message, Outcome.NOT_APPLIED, "Settle", "");
  }

  private List<SettleResult> settle(List<Settlement> settlements, ByteString transaction) {
    long endNanos = System.nanoTime() + timeout.toNanos();
    List<SettleResult> results = new ArrayList<>(call(settlements, transaction, endNanos));
    for (int tries = 1; ; tries++) {
      List<Integer> open =
          IntStream.range(0, results.size())
              .filter(i -> Settlements.isTransient(results.get(i)))
              .boxed()
              .toList();
      if (open.isEmpty() || !maybePause(tries, results.get(open.get(0)), endNanos)) {
        return List.copyOf(results);
      }
      List<SettleResult> again;
      try {
        again = call(open.stream().map(settlements::get).toList(), transaction, endNanos);
      } catch (AlmadiaException e) {
        // Throwing would hide the results that are known.
        again = Collections.nCopies(open.size(), Settlements.resultOf(e));
      }
      for (int i = 0; i < open.size(); i++) {
        results.set(open.get(i), Settlements.combine(results.get(open.get(i)), again.get(i)));
      }
    }
  }

  private static boolean maybePause(int tries, SettleResult failed, long endNanos) {
    long pauseMs = UnaryCalls.pauseMs(tries, Settlements.failureOf(failed));
    if (TimeUnit.NANOSECONDS.toMillis(endNanos - System.nanoTime())
        < pauseMs + UnaryCalls.RETRY_MS_MIN) {
      return false;
    }
    LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(pauseMs));
    return !Thread.currentThread().isInterrupted();
  }

  private List<SettleResult> call(
      List<Settlement> settlements, ByteString transaction, long endNanos) {
    SettleRequest request = settleRequest(settlements).setTransaction(transaction).build();
    Duration left = Duration.ofNanos(endNanos - System.nanoTime());
    return Settlements.resultsOf(
        calls.writeOnce(QueueServiceGrpc.getSettleMethod(), request, left, ATTEMPT),
        settlements.size());
  }

  /** One try. The future never fails: the failure of the call becomes that of each settlement. */
  CompletableFuture<List<SettleResult>> settleOnce(
      List<Settlement> settlements, Duration deadline) {
    return calls
        .once(QueueServiceGrpc.getSettleMethod(), settleRequest(settlements).build(), deadline)
        .handle((answer, error) ->
            error == null
                ? Settlements.resultsOf(answer, settlements.size())
                : Collections.nCopies(settlements.size(), Settlements.resultOf(error)));
  }

  private SettleRequest.Builder settleRequest(List<Settlement> settlements) {
    return SettleRequest.newBuilder()
        .setGroup(group)
        .setTopic(topic)
        .addAllSettlements(settlements);
  }

  /** Has a transaction hold these records, and returns their receipts. Throws if one is lost. */
  List<ByteString> hold(Collection<String> leases, ByteString transaction) {
    List<Settlement> all = leases.stream().map(Settlements::accept).toList();
    List<ByteString> receipts = new ArrayList<>();
    for (int from = 0; from < all.size(); from += SETTLEMENTS_MAX) {
      int to = Math.min(all.size(), from + SETTLEMENTS_MAX);
      for (SettleResult result : settle(all.subList(from, to), transaction)) {
        Settlements.check(result);
        receipts.add(result.getReceipt());
      }
    }
    return receipts;
  }
}
