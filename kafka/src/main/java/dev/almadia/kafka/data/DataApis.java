// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.data;

import dev.almadia.broker.partition.kafka.KafkaData;
import dev.almadia.kafka.api.Api;
import dev.almadia.kafka.api.ClusterView;
import dev.almadia.v1.Permission;
import java.util.List;
import org.apache.kafka.common.message.DeleteRecordsRequestData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData;
import org.apache.kafka.common.message.ProduceRequestData;

/** The data APIs and their permissions. */
public final class DataApis {
  private DataApis() {}

  /** The rows for the table of APIs. */
  public static List<Api> of(ClusterView cluster, KafkaData data) {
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
            new FetchApiHandler(cluster, data),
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
