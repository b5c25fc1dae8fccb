// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.read;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.Later;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.v1.Latest;
import dev.almadia.v1.Position;
import dev.almadia.v1.ResolveOffsetsRequest;
import dev.almadia.v1.ResolvedOffset;
import io.grpc.Context;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * How far partitions reached at a time, by their leaders, for replicas here that do not lead.
 *
 * <p>A replica cannot tell by itself how old it is. What it hears of a leader may have waited in a
 * buffer while this process was paused, and the leader may have been replaced since without
 * knowing. So the leader is asked for its end, which it tells only when a majority has confirmed
 * that it still leads ({@link ResolveOffsetsHandler}). All that was acknowledged before the
 * question is below that end, and only this broker's monotonic clock takes part. Nobody asks where
 * nobody reads, so it costs idle groups nothing; and what one reader learned holds for all others
 * of the partition. Any thread.
 */
public final class Freshness {
  /** Partitions remembered; the one that was read longest ago goes first. */
  private static final int PARTITIONS_MAX = 16_384;

  private static final float LOAD = 0.75f;

  /** A leader that is silent for so long is not waited for: readers then go to whoever leads. */
  private static final long ANSWER_MS_MAX = 2_000;

  /**
   * An answer of a leader.
   *
   * @param askedNanos when it was asked, by the monotonic clock
   * @param endOffset everything that was acknowledged before that is below this offset
   */
  record Known(long askedNanos, long endOffset) {}

  private record Question(long askedNanos, CompletableFuture<Known> answer) {}

  private final BrokerContext broker;
  private final ResolveOffsetsHandler resolving;
  private final Map<Long, Question> questions =
      new LinkedHashMap<>(16, LOAD, true) {
        private static final long serialVersionUID = 1L;

        @Override
        protected boolean removeEldestEntry(Map.Entry<Long, Question> eldest) {
          return size() > PARTITIONS_MAX;
        }
      };

  public Freshness(BrokerContext broker, ResolveOffsetsHandler resolving) {
    this.broker = broker;
    this.resolving = resolving;
  }

  /**
   * Where a partition ended, not longer ago than that. Asks the leader unless it is known.
   *
   * @return completed on any thread; fails with a {@link BrokerException} if no leader says so
   */
  CompletableFuture<Known> known(Partition partition, long ageNanosMax) {
    Question question;
    synchronized (this) {
      Question last = questions.get(partition.groupId());
      long now = broker.nanoTime();
      if (last != null
          && now - last.askedNanos() < ageNanosMax
          && !last.answer().isCompletedExceptionally()) {
        return last.answer();
      }
      question = new Question(now, new CompletableFuture<>());
      questions.put(partition.groupId(), question);
    }
    ask(partition, question);
    return question.answer();
  }

  /** A partition by its name and by its group. */
  record Partition(String topic, long topicId, int number, long groupId) {}

  /** In a context of its own: other readers may wait for the answer too. */
  private void ask(Partition partition, Question question) {
    Context.CancellableContext context =
        Context.ROOT.withDeadline(broker.deadlineAfter(ANSWER_MS_MAX), broker.timers());
    ResolveOffsetsRequest request =
        ResolveOffsetsRequest.newBuilder()
            .setTopic(partition.topic())
            .addPartitions(partition.number())
            .setPosition(Position.newBuilder().setLatest(Latest.getDefaultInstance()))
            .build();
    CallContext call = CallContext.ofBroker(partition.topicId(), context);
    Later.whenDone(
        resolving.resolve(request, call),
        answer -> {
          context.close();
          ResolvedOffset end = answer.getOffsets(0);
          if (end.hasFailure()) {
            refuse(question, Errors.noLeader(partition.topic(), partition.number()));
          } else {
            question.answer().complete(new Known(question.askedNanos(), end.getOffset()));
          }
        },
        error -> {
          context.close();
          refuse(question, error);
        });
  }

  private static void refuse(Question question, BrokerError error) {
    question.answer().completeExceptionally(new BrokerException(error));
  }
}
