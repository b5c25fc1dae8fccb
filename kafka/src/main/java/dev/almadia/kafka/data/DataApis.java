// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.data;

import dev.almadia.broker.config.Bound;
import dev.almadia.broker.metrics.Metric;
import dev.almadia.broker.partition.kafka.KafkaData;
import dev.almadia.broker.queue.KafkaQueueCalls;
import dev.almadia.kafka.api.Api;
import dev.almadia.kafka.api.ClusterView;
import dev.almadia.v1.Permission;
import java.util.List;
import org.apache.kafka.common.message.DeleteRecordsRequestData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData;
import org.apache.kafka.common.message.ShareFetchRequestData;

/** The data APIs and their permissions. */
public final class DataApis {
  private final KafkaData data;
  private final KafkaQueueCalls queues;
  private final boolean usesSendfile;
  private final ResponseMemory memory;

  /** Creates what the listeners of a broker share. */
  public DataApis(KafkaData data, KafkaQueueCalls queues, boolean usesSendfile) {
    this.data = data;
    this.queues = queues;
    this.usesSendfile = usesSendfile;
    memory =
        new ResponseMemory(data.broker().memory().of(Bound.RESPONSES), data.broker()::nanoTime);
    Metric.KAFKA_FETCH_HELD_BYTES.read(data.broker().meters(), memory, ResponseMemory::heldBytes);
  }

  /** The rows for the table of one listener. */
  public List<Api> of(ClusterView cluster) {
    ShareHandlers shares = new ShareHandlers(cluster, queues, data, memory);
    ProduceHandlers produce = new ProduceHandlers(cluster, data);
    OffsetHandlers offsets = new OffsetHandlers(cluster, data.offsets());
    return List.of(
        Api.of(
            ProduceRequestData.class,
            produce::produce,
            Permission.PERMISSION_TOPIC_WRITE,
            Permission.PERMISSION_PRODUCER_USE),
        Api.of(
            FetchRequestData.class,
            new FetchApiHandler(cluster, data, memory, usesSendfile),
            Permission.PERMISSION_TOPIC_READ),
        Api.of(
            ShareFetchRequestData.class,
            shares::fetch,
            Permission.PERMISSION_GROUP_USE,
            Permission.PERMISSION_TOPIC_READ),
        Api.of(
            ShareAcknowledgeRequestData.class,
            shares::acknowledge,
            Permission.PERMISSION_GROUP_USE,
            Permission.PERMISSION_TOPIC_READ),
        Api.of(
            ListOffsetsRequestData.class,
            offsets::listOffsets,
            Permission.PERMISSION_TOPIC_DESCRIBE),
        Api.of(
            OffsetForLeaderEpochRequestData.class,
            offsets::offsetForLeaderEpoch,
            Permission.PERMISSION_TOPIC_DESCRIBE),
        Api.of(
            DeleteRecordsRequestData.class,
            offsets::deleteRecords,
            Permission.PERMISSION_TOPIC_MANAGE));
  }
}
