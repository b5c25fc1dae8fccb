// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.producer;

import dev.almadia.broker.partition.core.producer.ProducerState.Numbering;
import dev.almadia.broker.partition.core.producer.Verdict.Refusal;
import java.util.ArrayList;
import java.util.List;

/**
 * The rules of idempotent writes. A sequence is never appended twice, and never before its
 * predecessor. So each record is in the log once and in the producer's order, however often and
 * over whichever connections it is sent.
 */
final class ProducerRules {
  private ProducerRules() {}

  /** Accepts all parts or none. Leading parts that are duplicates are skipped. */
  static Verdict validate(ProducerState state, ProducerWrite write) {
    if (write.epoch() < state.epoch()) {
      return new Verdict.Refused(Refusal.FENCED, state);
    }
    boolean neverOpened = write.epoch() == 0 && ProducerTable.isTransient(write.producerId());
    if (write.epoch() > state.epoch() || neverOpened) {
      return new Verdict.Refused(Refusal.UNKNOWN_EPOCH, state);
    }
    Numbering numbering = write.routed() ? Numbering.ROUTED : Numbering.NAMED;
    if (state.numbering() != Numbering.NONE && state.numbering() != numbering) {
      return new Verdict.Refused(Refusal.NUMBERING_MIXED, state);
    }
    List<Long> offsets = new ArrayList<>(0);
    long lastSequence = state.lastSequence();
    for (ProducerWrite.Part part : write.parts()) {
      SequenceRange range = part.range();
      if (range.lastSequence() <= state.lastSequence()) {
        long offset = state.offsetOf(range);
        if (offset < 0 && !isInLog(state, write, range)) {
          return new Verdict.Refused(Refusal.REGRESSED, state);
        }
        offsets.add(offset);
      } else if (range.firstSequence() <= lastSequence) {
        return new Verdict.Refused(Refusal.REGRESSED, state);
      } else if (part.previousSequence() > lastSequence) {
        return new Verdict.Refused(Refusal.GAP, state);
      }
      lastSequence = Math.max(lastSequence, range.lastSequence());
    }
    return offsets.size() == write.parts().size()
        ? new Verdict.Duplicate(offsets)
        : new Verdict.Append(offsets);
  }

  /**
   * Whether records up to the last sequence are certainly in the log, although their run is
   * forgotten. With routed sequences a later batch can overtake an earlier one. Acknowledging the
   * earlier one as a duplicate would lose it.
   *
   * <pre>
   * two concurrent routed calls: 6..10 arrives first and is appended; 1..5 is then refused
   * </pre>
   */
  private static boolean isInLog(ProducerState state, ProducerWrite write, SequenceRange range) {
    return !write.routed() || state.isComplete(range);
  }

  /** An opening needs a higher epoch. The same epoch with the same session is a duplicate. */
  static Verdict validateOpening(ProducerState state, long epoch, long session) {
    if (epoch > state.epoch()) {
      return new Verdict.Append(List.of());
    }
    return epoch == state.epoch() && session == state.session()
        ? new Verdict.Duplicate(List.of())
        : new Verdict.Refused(Refusal.FENCED, state);
  }
}
