// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.produce;

import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.partition.core.record.ProducedBatch;
import dev.almadia.broker.transport.grpc.CallContext;
import java.util.function.Consumer;

/**
 * A batch for one partition.
 *
 * @param topic the topic as it was when the call came
 * @param partition its number, which exists
 * @param batch the records, checked
 * @param conditions on which they may be appended
 * @param call the call that it is done for
 * @param waitsWhenOverloaded a full queue is waited for, instead of failing with THROTTLED
 * @param done hears of the end, once, on any thread
 */
record PartitionAppend(
    TopicImage topic,
    int partition,
    ProducedBatch batch,
    AppendConditions conditions,
    CallContext call,
    boolean waitsWhenOverloaded,
    Consumer<AppendResult> done) {
  /** The same with other records. */
  PartitionAppend with(ProducedBatch other) {
    return new PartitionAppend(topic, partition, other, conditions, call, waitsWhenOverloaded, done);
  }
}
