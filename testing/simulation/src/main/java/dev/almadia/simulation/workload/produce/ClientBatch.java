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
  KnownTopic topic();

  /** The partition that the request has to name, null if it names none. */
  @Nullable Integer namedPartition();

  /** Sequence of the first record, 0 if they have none. */
  long firstSequence();

  /** Returns the records that are still to be sent. */
  RecordBatch batch();

  /**
   * The answer to what was sent last.
   *
   * @return why some of it failed, null if nothing did
   */
  @Nullable CallError answered(List<PartitionResult> results, String where);

  /** All that was sent last failed so, and this is known of it. */
  void failed(CallError problem, Outcome outcome);

  /**
   * Returns a copy to send through another broker at the same time; null if the batch is sent once.
   */
  @Nullable ClientBatch twin();

  /**
   * Returns the batch to send after a failure. If that is another one, this one is not used again.
   */
  ClientBatch again();

  /** Nothing more is sent: what is not applied stays as it is known. */
  void close();
}
