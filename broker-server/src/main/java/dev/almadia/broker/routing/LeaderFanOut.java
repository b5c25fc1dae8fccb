// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.routing;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.routing.core.Route;
import dev.almadia.broker.security.CallRights;
import dev.almadia.broker.transport.core.Hop;
import dev.almadia.broker.transport.grpc.Statuses;
import io.grpc.Context;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Queries the leaders of many partitions, with one call per broker. After a backoff it retries only
 * the unanswered partitions, until all have an answer or the budget ends. A leader may be asked
 * twice. Any thread; nothing blocks.
 *
 * <p>A partition is identified by its index in the caller's list.
 *
 * @param <R> the answer for one partition
 */
public final class LeaderFanOut<R> {
  /**
   * The steps that each kind of query implements.
   *
   * @param <R> the answer for one partition
   */
  public interface Steps<R> {
    /** Where the leader of a partition is. */
    Route route(int item);

    /** Asks this broker, which leads them; answers are in the same order. */
    CompletableFuture<List<Decision<R>>> runLocally(List<Integer> items);

    /** Asks another broker; answers are in the same order. */
    CompletableFuture<List<Decision<R>>> forward(int brokerId, List<Integer> items);

    /** The error for a partition whose broker sent no answer or an incomplete one. */
    BrokerError noAnswer(int item);

    /** Whether a retry is safe and may succeed. */
    default boolean isRetryable(BrokerError error, boolean wasForwarded) {
      return wasForwarded ? Retryable.isAtOther(error) : Retryable.is(error);
    }
  }

  private final CompletableFuture<List<Decision<R>>> done = new CompletableFuture<>();
  private final BrokerContext broker;
  private final Hop hop;
  private final Context context;
  private final RetryBudget budget;
  private final Steps<R> steps;

  // Changed between rounds, and at different places by the ends of a round's calls, which its end
  // orders.
  private final List<@Nullable Decision<R>> answers;

  /** True for partitions that were not asked yet or had a retryable error. */
  private final boolean[] open;

  private LeaderFanOut(
      BrokerContext broker,
      Hop hop,
      Context context,
      RetryBudget budget,
      List<@Nullable Decision<R>> answers,
      Steps<R> steps) {
    this.broker = broker;
    this.hop = hop;
    this.context = context;
    this.budget = budget;
    this.answers = answers;
    this.open = new boolean[answers.size()];
    Arrays.fill(open, true);
    this.steps = steps;
  }

  /**
   * The caller and its limits.
   *
   * @param hop how far it may travel; a forwarded question is not repeated here
   * @param context in which each step runs; when it is cancelled, nothing is tried again
   * @param budget for all rounds
   */
  public record Asker(BrokerContext broker, Hop hop, Context context, RetryBudget budget) {}

  /**
   * Starts the query.
   *
   * @param count number of partitions
   * @return one decision per partition, in order; fails only on a defect
   */
  public static <R> CompletableFuture<List<Decision<R>>> start(
      Asker asker, int count, Steps<R> steps) {
    List<@Nullable Decision<R>> none = new ArrayList<>(count);
    for (int item = 0; item < count; item++) {
      none.add(null);
    }
    LeaderFanOut<R> fanOut =
        new LeaderFanOut<>(
            asker.broker(), asker.hop(), asker.context(), asker.budget(), none, steps);
    fanOut.run();
    return fanOut.done;
  }

  private void run() {
    Context before = context.attach();
    try {
      Decision<?> rights = CallRights.check(context);
      List<Integer> local = new ArrayList<>();
      Map<Integer, List<Integer>> remote = new TreeMap<>();
      for (int item = 0; item < answers.size(); item++) {
        if (open[item]) {
          Route route = rights.isRefused() ? new Route.Refused(rights.error()) : steps.route(item);
          if (route instanceof Route.Local) {
            local.add(item);
          } else if (route instanceof Route.Forward forward) {
            remote.computeIfAbsent(forward.brokerId(), id -> new ArrayList<>()).add(item);
          } else if (route instanceof Route.NoLeader none) {
            answers.set(item, Decision.refuse(none.error()));
          } else {
            answers.set(item, Decision.refuse(((Route.Refused) route).error()));
            open[item] = false;
          }
        }
      }
      List<CompletableFuture<?>> calls = new ArrayList<>();
      if (!local.isEmpty()) {
        calls.add(storeAnswers(local, steps.runLocally(local), false));
      }
      remote.forEach((id, items) -> calls.add(storeAnswers(items, steps.forward(id, items), true)));
      Async.whenDone(
          CompletableFuture.allOf(calls.toArray(CompletableFuture<?>[]::new)),
          (_, thrown) -> ended());
    } catch (RuntimeException e) {
      done.completeExceptionally(e);
    } finally {
      context.detach(before);
    }
  }

  /** Ends when the answers are written down; never fails. */
  private CompletableFuture<?> storeAnswers(
      List<Integer> items, CompletableFuture<List<Decision<R>>> call, boolean wasForwarded) {
    return Async.watched(call)
        .handle((told, thrown) -> {
          BrokerError error = thrown == null ? null : Statuses.errorOf(thrown);
          for (int i = 0; i < items.size(); i++) {
            int item = items.get(i);
            Decision<R> answer =
                told != null && told.size() == items.size()
                    ? told.get(i)
                    : Decision.refuse(error == null ? steps.noAnswer(item) : error);
            open[item] = answer.isRefused() && steps.isRetryable(answer.error(), wasForwarded);
            answers.set(
                item,
                open[item] && wasForwarded
                    ? Decision.refuse(Retryable.lastAtOther(answer.error()))
                    : answer);
          }
          return null;
        });
  }

  private void ended() {
    boolean isOpen = false;
    for (boolean one : open) {
      isOpen |= one && hop != Hop.FORWARDED;
    }
    long pauseMs = isOpen && !context.isCancelled() ? budget.nextPauseMs() : -1;
    if (pauseMs >= 0) {
      Async.schedule(broker, this::run, pauseMs);
      return;
    }
    List<Decision<R>> all = new ArrayList<>(answers.size());
    for (Decision<R> answer : answers) {
      if (answer != null) {
        all.add(answer);
      }
    }
    done.complete(all);
  }
}
