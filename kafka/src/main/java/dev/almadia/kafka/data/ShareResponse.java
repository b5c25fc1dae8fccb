// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.data;

import dev.almadia.kafka.api.ClusterView;
import dev.almadia.kafka.api.KeyedRows;
import dev.almadia.kafka.api.SharedRecords;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ShareAcknowledgeResponseData;
import org.apache.kafka.common.message.ShareAcknowledgeResponseData.ShareAcknowledgeTopicResponse;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.message.ShareFetchResponseData.PartitionData;
import org.apache.kafka.common.message.ShareFetchResponseData.ShareFetchableTopicResponse;

/** Collects the rows of a response to ShareFetch or ShareAcknowledge. Event loop only. */
final class ShareResponse {
  private final Map<Uuid, Map<Integer, PartitionData>> rows = new TreeMap<>();
  private final Set<Node> leaders = new HashSet<>();

  PartitionData row(Uuid topic, int partition) {
    return rows.computeIfAbsent(topic, id -> new TreeMap<>())
        .computeIfAbsent(partition, ShareResponse::emptyRow);
  }

  /** Without the -1, the client would take node 0 for the leader. */
  private static PartitionData emptyRow(int partition) {
    var row = new PartitionData().setPartitionIndex(partition).setRecords(SharedRecords.EMPTY);
    row.currentLeader().setLeaderId(ClusterView.UNKNOWN).setLeaderEpoch(ClusterView.UNKNOWN);
    return row;
  }

  void redirect(PartitionData row, Node leader, int epoch) {
    row.currentLeader().setLeaderId(leader.id()).setLeaderEpoch(epoch);
    leaders.add(leader);
  }

  ShareFetchResponseData toFetch(int leaseMs) {
    var response = new ShareFetchResponseData().setAcquisitionLockTimeoutMs(leaseMs);
    List<ShareFetchableTopicResponse> topics = new ArrayList<>();
    rows.forEach((id, partitions) ->
        topics.add(
            new ShareFetchableTopicResponse()
                .setTopicId(id)
                .setPartitions(List.copyOf(partitions.values()))));
    KeyedRows.fillById(
        response.responses(),
        topics,
        ShareFetchableTopicResponse::topicId,
        ShareFetchableTopicResponse::setTopicId);
    for (Node node : leaders) {
      var endpoint = new ShareFetchResponseData.NodeEndpoint().setNodeId(node.id());
      response
          .nodeEndpoints()
          .add(endpoint.setHost(node.host()).setPort(node.port()).setRack(node.rack()));
    }
    return response;
  }

  ShareAcknowledgeResponseData toAcknowledge(int leaseMs) {
    var response = new ShareAcknowledgeResponseData().setAcquisitionLockTimeoutMs(leaseMs);
    List<ShareAcknowledgeTopicResponse> topics = new ArrayList<>();
    rows.forEach((id, partitions) ->
        topics.add(
            new ShareAcknowledgeTopicResponse()
                .setTopicId(id)
                .setPartitions(
                    partitions.values().stream().map(ShareResponse::acknowledged).toList())));
    KeyedRows.fillById(
        response.responses(),
        topics,
        ShareAcknowledgeTopicResponse::topicId,
        ShareAcknowledgeTopicResponse::setTopicId);
    return response;
  }

  private static ShareAcknowledgeResponseData.PartitionData acknowledged(PartitionData row) {
    return new ShareAcknowledgeResponseData.PartitionData()
        .setPartitionIndex(row.partitionIndex())
        .setErrorCode(row.acknowledgeErrorCode())
        .setErrorMessage(row.acknowledgeErrorMessage());
  }
}
