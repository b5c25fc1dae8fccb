// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.workload;

import dev.almadia.history.Commit;
import dev.almadia.history.History;
import dev.almadia.history.Operation;
import dev.almadia.history.Produce;
import dev.almadia.history.QueueCall;
import dev.almadia.history.Read;
import dev.almadia.history.Transaction;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/** Compares a workload's history with the least that proves anything. One thread. */
final class Minimums {
  private static final int CALLS_MIN = 50;
  private static final int COMMITS_MIN = 10;
  private static final int RARE_CALLS_MIN = 4;

  private final History history;
  private final List<String> unmet = new ArrayList<>();

  Minimums(History history) {
    this.history = history;
  }

  Minimums writesAndReads() {
    return succeeded(Produce.class, CALLS_MIN).succeeded(Read.class, CALLS_MIN);
  }

  Minimums groupCommits() {
    return succeeded(Commit.class, COMMITS_MIN);
  }

  Minimums transactions() {
    return transactions(
            "commits in several partitions",
            COMMITS_MIN,
            call -> call.succeeded() && call.content().parts().size() > 1)
        .transactions(
            "commits of the pipeline",
            RARE_CALLS_MIN,
            call -> call.succeeded() && call.identity().owner().endsWith("pipeline"))
        .transactions(
            "aborted transactions",
            RARE_CALLS_MIN,
            call -> call.answer().verdict() == Transaction.Verdict.ABORTED);
  }

  private Minimums transactions(String what, int least, Predicate<Transaction> counts) {
    return atLeast(
        what,
        least,
        count(call -> call instanceof Transaction transaction && counts.test(transaction)));
  }

  Minimums queues() {
    return queueCalls("accepts", COMMITS_MIN, content -> settles(content, QueueCall.Action.ACCEPT))
        .queueCalls(
            "accepts in transactions",
            RARE_CALLS_MIN,
            content -> settles(content, QueueCall.Action.COMMIT))
        .queueCalls(
            "repeated deliveries in key order",
            RARE_CALLS_MIN,
            content ->
                content instanceof QueueCall.Receive got
                    && got.deliveries().stream()
                        .anyMatch(one -> one.count() > 1 && !one.key().isEmpty()))
        .queueCalls(
            "reports of dead letters",
            1,
            content ->
                content instanceof QueueCall.Figures told && told.totals().deadLettered() > 0);
  }

  private static boolean settles(QueueCall.Content content, QueueCall.Action action) {
    return content instanceof QueueCall.Settle settle && settle.action() == action;
  }

  private Minimums queueCalls(String what, int least, Predicate<QueueCall.Content> counts) {
    return atLeast(
        what,
        least,
        count(call ->
            call instanceof QueueCall queue && queue.succeeded() && counts.test(queue.content())));
  }

  Minimums succeeded(Class<? extends Operation> kind, int least) {
    return atLeast(
        "successful " + kind.getSimpleName() + " calls",
        least,
        count(call -> kind.isInstance(call) && call.succeeded()));
  }

  Minimums atLeast(String what, long least, long count) {
    if (count < least) {
      unmet.add(what + ": " + count + ", but at least " + least + " must be");
    }
    return this;
  }

  private long count(Predicate<Operation> counts) {
    return history.operations().stream().filter(counts).count();
  }

  /** One line for each minimum that is not met. */
  List<String> unmet() {
    return List.copyOf(unmet);
  }
}
