// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.producer;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.internal.v1.Seal;
import dev.almadia.internal.v1.SealState;
import dev.almadia.v1.ErrorReason;
import java.util.List;

/**
 * The seals of a partition, derived from its log. One thread.
 *
 * <p>A topic's growth count counts its growths. A seal ends the writes and openings of brokers that
 * know only a lower growth count. What those brokers have written is then final, so a broker that
 * routes a resend can ask for it.
 */
public final class GrowthSeals {
  private static final String STALE = "stale_generation";

  /** The heap for one producer in one seal, beside its name. */
  private static final int SEQUENCE_BYTES = 120;

  private long heapBytes;
  private SealState state = SealState.getDefaultInstance();

  /**
   * The highest growth count that was drafted or applied. It is never rolled back: the topic has
   * grown, even if the seal is lost.
   */
  private int newest;

  /** The error for a broker that has not heard of a growth. Clients retry it. */
  public static BrokerError stale(String topic, int growthCount) {
    return BrokerError.of(
        ErrorReason.ERROR_REASON_NO_LEADER,
        "Topic '" + topic + "' has new partitions that this call did not know yet; try again",
        "topic",
        topic,
        STALE,
        growthCount);
  }

  /** Whether an error is {@link #stale}. A retry with the same growth count is useless. */
  public static boolean isStale(BrokerError error) {
    return error.metadata().containsKey(STALE);
  }

  /** Whether the leader refuses this growth count. */
  public boolean refuses(int growthCount) {
    return growthCount < newest;
  }

  /** Refuses lower growth counts from now on, and returns whether the log still needs the seal. */
  public boolean draft(int growthCount) {
    newest = Math.max(newest, growthCount);
    return growthCount > applied();
  }

  void apply(int growthCount, long nextOffset, PartitionProducers producers) {
    if (growthCount > applied()) {
      restore(
          state.toBuilder()
              .addSeals(
                  Seal.newBuilder()
                      .setGeneration(growthCount)
                      .setNextOffset(nextOffset)
                      .putAllLastSequences(producers.lastRoutedSequences()))
              .build());
    }
  }

  /** A name that is used again starts at sequence 1, which must not pass for a resend. */
  void forget(List<String> producerIds) {
    SealState.Builder rest = state.toBuilder();
    rest.getSealsBuilderList().forEach(seal -> producerIds.forEach(seal::removeLastSequences));
    restore(rest.build());
  }

  private int applied() {
    return state.getSealsCount() == 0
        ? 0
        : state.getSeals(state.getSealsCount() - 1).getGeneration();
  }

  /** The applied seal that ended the growth counts below this one. */
  public Seal of(int growthCount) {
    return state.getSealsList().stream()
        .filter(seal -> seal.getGeneration() >= growthCount)
        .findFirst()
        .orElseThrow();
  }

  SealState state() {
    return state;
  }

  void restore(SealState restored) {
    state = restored;
    heapBytes =
        state.getSealsList().stream()
            .flatMap(seal -> seal.getLastSequencesMap().keySet().stream())
            .mapToLong(id -> SEQUENCE_BYTES + id.length())
            .sum();
    newest = Math.max(newest, applied());
  }

  long heapBytes() {
    return heapBytes;
  }
}
