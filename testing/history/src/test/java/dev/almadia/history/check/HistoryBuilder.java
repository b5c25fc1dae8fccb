// SPDX-License-Identifier: Apache-2.0
package dev.almadia.history.check;

import dev.almadia.history.Admin;
import dev.almadia.history.AssignmentId;
import dev.almadia.history.Call;
import dev.almadia.history.Commit;
import dev.almadia.history.FinalRead;
import dev.almadia.history.History;
import dev.almadia.history.Operation;
import dev.almadia.history.Outcome;
import dev.almadia.history.Ownership;
import dev.almadia.history.PartitionId;
import dev.almadia.history.Produce;
import dev.almadia.history.QueueCall;
import dev.almadia.history.Read;
import dev.almadia.history.ReplicaLog;
import dev.almadia.history.Resolve;
import dev.almadia.history.Seen;
import dev.almadia.history.Transaction;
import dev.almadia.history.Transaction.Content;
import dev.almadia.history.Transaction.Identity;
import dev.almadia.history.Transaction.Kind;
import dev.almadia.history.Transaction.Verdict;
import dev.almadia.history.Value;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.LongStream;

/**
 * Builds a history for a test. Operations start 10 ns apart and last 5 ns, unless {@link #at} sets
 * the times of the next one.
 */
final class HistoryBuilder {
  static final PartitionId P0 = new PartitionId("orders", 17, 0);
  static final PartitionId P1 = new PartitionId("orders", 17, 1);
  static final PartitionId BY_KEY = new PartitionId("orders", 17, PartitionId.UNKNOWN);
  static final PartitionId NEW_LIFE = new PartitionId("orders", 18, 0);

  private final List<Operation> operations = new ArrayList<>();
  private long invokedNanos = 10;
  private long completedNanos = 15;
  private int client = 1;
  private Ownership.Terms terms = new Ownership.Terms(false, true);

  /** Value number n of client 1 for the topic of P0. */
  static Value v(long number) {
    return new Value(1, number, 17);
  }

  static Seen seen(long offset, Value value) {
    return new Seen(offset, value);
  }

  /** Values v(n) at offset n. */
  static List<Seen> same(long from, long to) {
    return LongStream.range(from, to).mapToObj(number -> seen(number, v(number))).toList();
  }

  HistoryBuilder at(long fromNanos, long toNanos) {
    invokedNanos = fromNanos;
    completedNanos = toNanos;
    return this;
  }

  HistoryBuilder never() {
    completedNanos = Call.NEVER;
    return this;
  }

  /** Client (and session) of all that follows. */
  HistoryBuilder client(int number) {
    client = number;
    return this;
  }

  HistoryBuilder ack(long offset, Value... values) {
    return ack(P0, offset, values);
  }

  HistoryBuilder ack(PartitionId partition, long offset, Value... values) {
    return sent(Produce.Sending.ONCE, partition, values).last(p -> ((Produce) p).applied(offset));
  }

  HistoryBuilder ack(Produce.Sending sending, long offset, Value... values) {
    return sent(sending, P0, values).last(produce -> ((Produce) produce).applied(offset));
  }

  HistoryBuilder unknown(Value... values) {
    return sent(Produce.Sending.ONCE, P0, values);
  }

  HistoryBuilder refused(Value... values) {
    return sent(Produce.Sending.ONCE, P0, values).last(p -> ((Produce) p).notApplied("quota"));
  }

  HistoryBuilder sent(Produce.Sending sending, PartitionId partition, Value... values) {
    return add(Produce.begun(call(), partition, List.of(values), sending));
  }

  /** Acknowledges v(n) at offset n, one request each. */
  HistoryBuilder acks(long from, long to) {
    for (long number = from; number < to; number++) {
      ack(number, v(number));
    }
    return this;
  }

  HistoryBuilder fetch(long from, List<Seen> records) {
    return fetch(from, answer(from, records));
  }

  HistoryBuilder fetch(long from, Read.Answer answer) {
    return read(Read.Kind.FETCH, from, answer);
  }

  HistoryBuilder poll(long from, List<Seen> records) {
    return read(Read.Kind.SUBSCRIBE, from, answer(from, records));
  }

  HistoryBuilder read(Read.Kind kind, long from, Read.Answer answer) {
    return add(Read.begun(call(), P0, kind, from).answered(answer));
  }

  static Read.Answer answer(long from, List<Seen> records) {
    long next = records.isEmpty() ? from : records.get(records.size() - 1).offset() + 1;
    return new Read.Answer(records, next, -1, -1, 0);
  }

  HistoryBuilder resolve(Resolve.Question question, long offset) {
    return add(Resolve.begun(call(), P0, question).answered(offset));
  }

  HistoryBuilder resolve(Resolve.Question question, long offset, long logStart) {
    return add(Resolve.begun(call(), P0, question).answered(offset, logStart));
  }

  HistoryBuilder admin(Admin.Action action, long topicId) {
    return add(Admin.begun(call(), action, "orders", topicId).ended(Outcome.APPLIED));
  }

  HistoryBuilder trim(long beforeOffset) {
    return add(Admin.trim(call(), P0, beforeOffset).ended(Outcome.UNKNOWN));
  }

  /** The topic of P0 knows the ids of records for so long. */
  HistoryBuilder window(long millis) {
    return add(Admin.remember(call(), "orders", 17, millis).ended(Outcome.APPLIED));
  }

  HistoryBuilder end(List<Seen> records) {
    long start = records.isEmpty() ? 0 : records.get(0).offset();
    long end = records.isEmpty() ? 0 : records.get(records.size() - 1).offset() + 1;
    return end(P0, start, end, records);
  }

  HistoryBuilder end(PartitionId partition, long start, long end, List<Seen> records) {
    return add(FinalRead.begun(call(), partition).answered(start, end, records));
  }

  HistoryBuilder replica(int broker, List<Seen> records) {
    return add(ReplicaLog.begun(call(), P0, broker).answered(records));
  }

  /** From now on the group promises records at most once. */
  HistoryBuilder atMostOnce() {
    terms = new Ownership.Terms(true, true);
    return this;
  }

  /** The client is told that it has P0 in the group, from its stream's opening to now. */
  HistoryBuilder owns(long session, long startOffset) {
    Call call = call();
    AssignmentId tenure = tenure(session);
    return add(new Ownership(call, P0, tenure, call.invokedNanos(), startOffset, terms));
  }

  /** A member commits, and it is done. */
  HistoryBuilder commits(long session, long offset) {
    return commit(tenure(session), Commit.Kind.COMMIT, offset)
        .last(c -> ((Commit) c).applied(offset));
  }

  /** A member commits, and nobody knows what came of it. */
  HistoryBuilder triesToCommit(long session, long offset) {
    return commit(tenure(session), Commit.Kind.COMMIT, offset);
  }

  /** Somebody asks what the group has committed. */
  HistoryBuilder committedIs(long offset) {
    return commit(AssignmentId.nobody("readers"), Commit.Kind.READ, Commit.NONE)
        .last(c -> ((Commit) c).applied(offset));
  }

  HistoryBuilder resets(long offset) {
    return triesToReset(offset).last(c -> ((Commit) c).applied(offset));
  }

  HistoryBuilder triesToReset(long offset) {
    return commit(AssignmentId.nobody("readers"), Commit.Kind.RESET, offset);
  }

  /** Each session of the partition is another membership's. */
  private static AssignmentId tenure(long session) {
    return new AssignmentId("readers", session, 100 + session);
  }

  private HistoryBuilder commit(AssignmentId tenure, Commit.Kind kind, long offset) {
    return add(Commit.begun(call(), P0, tenure, kind, offset));
  }

  /** A call about a transaction, without a verdict. */
  HistoryBuilder transaction(Kind kind, Identity identity, Content content) {
    return add(Transaction.begun(call(), kind, identity, content));
  }

  /** A commit of producer "app" in epoch 1, decided by log 16. */
  HistoryBuilder decides(
      String id, Content content, Verdict verdict, Transaction.Released... released) {
    return transaction(Kind.COMMIT, new Identity(id, 16, "app", 1), content)
        .last(commit ->
            ((Transaction) commit).answered(new Transaction.Answer(verdict, List.of(released))));
  }

  HistoryBuilder queue(QueueCall.Content... calls) {
    List.of(calls).forEach(content -> add(new QueueCall(call(), "mail", P0, content)));
    return this;
  }

  HistoryBuilder queueAt(long millis, QueueCall.Content... calls) {
    return at(millis * 1_000_000, millis * 1_000_000 + 5).queue(calls);
  }

  History history() {
    return new History(operations);
  }

  private Call call() {
    Call call = new Call(operations.size(), client, client, invokedNanos, completedNanos);
    invokedNanos += 10;
    completedNanos = invokedNanos + 5;
    return call;
  }

  private HistoryBuilder add(Operation operation) {
    operations.add(operation);
    return this;
  }

  private HistoryBuilder last(UnaryOperator<Operation> change) {
    int index = operations.size() - 1;
    operations.set(index, change.apply(operations.get(index)));
    return this;
  }
}
