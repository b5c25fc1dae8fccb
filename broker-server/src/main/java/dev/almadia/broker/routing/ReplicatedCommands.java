// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.routing;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Errors;
import dev.almadia.raft.core.EntryDraft;
import dev.almadia.raft.core.EntryKind;
import dev.almadia.raft.shard.Proposal;
import dev.almadia.raft.shard.ProposalFailure;
import dev.almadia.raft.shard.RaftGroups;
import dev.almadia.raft.shard.StateMachine;
import dev.almadia.v1.ErrorReason;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Proposes commands to a replicated state machine, and returns each command's result after the
 * leader has applied it. Any thread.
 *
 * @param <M> the state machine
 * @param <R> the result of a command
 */
public final class ReplicatedCommands<M extends StateMachine, R> {
  private static final int OVERHEAD_BYTES = 64;

  private final int self;
  private final RaftGroups raft;
  private final Target<M, R> target;

  /**
   * Commands of one kind of Raft groups.
   *
   * @param self this broker's id
   */
  public ReplicatedCommands(int self, RaftGroups raft, Target<M, R> target) {
    this.self = self;
    this.raft = raft;
    this.target = target;
  }

  /**
   * The kind of Raft group that applies the commands.
   *
   * @param machine type of their state machine
   * @param kind of their entries
   * @param topic whose partitions the Raft groups are, for errors
   * @param firstRaftGroupId Raft group of its partition 0
   * @param results what the command of an index gave
   * @param <M> the state machine
   * @param <R> what a command gives
   */
  public record Target<M, R>(
      Class<M> machine,
      EntryKind kind,
      String topic,
      long firstRaftGroupId,
      Results<M, R> results) {}

  /**
   * Finds what a command gave.
   *
   * @param <M> the state machine
   * @param <R> what a command gives
   */
  @FunctionalInterface
  public interface Results<M, R> {
    /** On the shard thread, when the entry is applied. */
    R at(M machine, long index);
  }

  /**
   * Appends a command, if this broker leads the Raft group.
   *
   * @param bytes its size, about
   * @param command encodes it, given the log's time in milliseconds since 1970
   * @return completed on the shard thread; fails with a {@link BrokerException}
   */
  public CompletableFuture<R> propose(long raftGroupId, int bytes, LongFunction<byte[]> command) {
    return propose(raftGroupId, bytes, (machine, nowMs) -> command.apply(nowMs));
  }

  /**
   * Appends a command that is encoded on the shard's thread, from the state machine and the time.
   */
  public CompletableFuture<R> propose(
      long raftGroupId, int bytes, BiFunction<M, Long, byte[]> command) {
    CompletableFuture<R> result = new CompletableFuture<>();
    raft.propose(
        raftGroupId,
        new Proposal() {
          private @Nullable M machine;

          @Override
          public int costBytes() {
            return bytes + OVERHEAD_BYTES;
          }

          @Override
          public EntryDraft draft(Place place, StateMachine state) {
            machine = target.machine().cast(state);
            return new EntryDraft(
                target.kind(),
                place.nextOffset(),
                place.lastMaxTimestampMs(),
                command.apply(machine, place.nowMs()));
          }

          @Override
          public void onCommitted(long index, long term) {
            M applied = machine;
            if (applied == null) {
              throw new IllegalStateException("committed, and never drafted");
            }
            result.complete(target.results().at(applied, index));
          }

          @Override
          public void onFailed(ProposalFailure failure) {
            result.completeExceptionally(new BrokerException(errorOf(raftGroupId, failure)));
          }
        });
    return result;
  }

  private BrokerError errorOf(long raftGroupId, ProposalFailure failure) {
    return errorOf(self, target.topic(), (int) (raftGroupId - target.firstRaftGroupId()), failure);
  }

  public static BrokerError errorOf(
      int self, String topic, int partition, ProposalFailure failure) {
    return switch (failure) {
      case NOT_LEADER, NOT_READY, NO_SUCH_GROUP -> Errors.noLeader(topic, partition);
      // Commands are written while any space is left, so they are not refused for a full disk.
      case OVERLOADED, FULL -> Errors.throttled("queue of " + topic, 0);
      case STOPPING -> Errors.stopping(self);
      case OUTCOME_UNKNOWN ->
          BrokerError.of(
              ErrorReason.ERROR_REASON_OUTCOME_UNKNOWN,
              "The leader of "
                  + topic
                  + " changed; the change may have been applied, so check before retrying",
              "topic",
              topic,
              "partition",
              partition);
    };
  }
}
