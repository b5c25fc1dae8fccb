// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.log;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Caller;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.partition.core.record.ProducedBatch;
import dev.almadia.broker.partition.core.record.RecordIds;
import dev.almadia.v1.ErrorReason;

/**
 * A checked batch for one partition.
 *
 * @param topic the topic as it was when the call arrived
 * @param principal the writer, whose memory a new producer, id or transaction counts for
 */
public record Append(
    TopicImage topic,
    int partition,
    ProducedBatch batch,
    AppendConditions conditions,
    String principal) {
  /** A batch of no known principal. */
  public Append(TopicImage topic, int partition, ProducedBatch batch, AppendConditions conditions) {
    this(topic, partition, batch, conditions, Caller.NOBODY);
  }

  /** The same write, whose record ids are stored but not remembered. */
  Append withoutIds() {
    return new Append(topic, partition, batch.with(RecordIds.NONE), conditions, principal);
  }

  /** The error for a batch that may or may not be in the log. */
  public BrokerError outcomeUnknown(String why, long term) {
    return BrokerError.of(
        ErrorReason.ERROR_REASON_OUTCOME_UNKNOWN,
        "The batch may or may not be in partition "
            + partition
            + " of topic '"
            + topic.name()
            + "': "
            + why,
        "topic",
        topic.name(),
        "partition",
        partition,
        "term",
        term);
  }
}
