// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.produce;

import dev.almadia.history.Outcome;
import dev.almadia.simulation.workload.CallError;
import dev.almadia.simulation.workload.KnownTopic;
import dev.almadia.v1.PartitionResult;
import dev.almadia.v1.RecordBatch;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A client's batch, from the first attempt to its final outcome. */
interface ClientBatch {
  /** Where it goes. */
  KnownTopic topic();

  /** The partition that the request has to name, null if it names none. */
  @Nullable Integer namedPartition();

  /** Sequence of the first record, 0 if they have none. */
  long firstSequence();

  /** What is still to be sent. */
  RecordBatch batch();

  /**
   * The answer to what was sent last.
   *
   * @return why some of it failed, null if nothing did
   */
  @Nullable CallError answered(List<PartitionResult> results, String where);

  /** All that was sent last failed so, and this is known of it. */
  void failed(CallError problem, Outcome outcome);

  /** The same, to be sent beside this one over another broker; null if it is sent once only. */
  @Nullable ClientBatch twin();

  /** What to send in the place of what failed. This one is not used any more if it is another. */
  ClientBatch again();

  /** Nothing more is sent: what is not applied stays as it is known. */
  void close();
}
