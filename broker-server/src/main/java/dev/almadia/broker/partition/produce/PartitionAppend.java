// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.produce;

import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.partition.core.record.ProducedBatch;
import dev.almadia.broker.partition.log.Append;
import dev.almadia.broker.partition.log.AppendConditions;
import dev.almadia.broker.transport.grpc.CallContext;
import java.util.function.Consumer;

/**
 * A request to append a batch to one partition.
 *
 * @param topic the topic as it was when the call arrived
 * @param partition number of an existing partition
 * @param batch the checked records
 * @param conditions that the leader validates
 * @param call the call that sent the batch
 * @param waitsWhenOverloaded whether to retry on a full queue instead of failing with THROTTLED
 * @param done receives the result once, on any thread
 */
public record PartitionAppend(
    TopicImage topic,
    int partition,
    ProducedBatch batch,
    AppendConditions conditions,
    CallContext call,
    boolean waitsWhenOverloaded,
    Consumer<AppendResult> done) {
  Append append() {
    return new Append(topic, partition, batch, conditions, call.caller().principal());
  }

  /** Returns a copy with other records. */
  PartitionAppend with(ProducedBatch other) {
    return new PartitionAppend(
        topic, partition, other, conditions, call, waitsWhenOverloaded, done);
  }

  /** Returns a copy with other conditions. */
  PartitionAppend with(AppendConditions others) {
    return new PartitionAppend(topic, partition, batch, others, call, waitsWhenOverloaded, done);
  }
}
