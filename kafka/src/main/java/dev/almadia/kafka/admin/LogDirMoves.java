// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.admin;

import dev.almadia.broker.cluster.KafkaAdminCalls;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.kafka.api.ApiHandler;
import dev.almadia.kafka.api.ClusterView;
import dev.almadia.kafka.api.RequestContext;
import dev.almadia.v1.Permission;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.AlterReplicaLogDirsRequestData;
import org.apache.kafka.common.message.AlterReplicaLogDirsRequestData.AlterReplicaLogDirTopic;
import org.apache.kafka.common.message.AlterReplicaLogDirsResponseData;
import org.apache.kafka.common.message.AlterReplicaLogDirsResponseData.AlterReplicaLogDirPartitionResult;
import org.apache.kafka.common.message.AlterReplicaLogDirsResponseData.AlterReplicaLogDirTopicResult;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * Answers AlterReplicaLogDirs as a Kafka with one log directory does: a replica is in that
 * directory already, and no other directory exists.
 */
final class LogDirMoves
    implements ApiHandler<AlterReplicaLogDirsRequestData, AlterReplicaLogDirsResponseData> {
  private final ClusterView cluster;
  private final String directory;
  private final KafkaAdminCalls gate;

  LogDirMoves(ClusterView cluster, Path data, KafkaAdminCalls gate) {
    this.cluster = cluster;
    this.directory = data.toAbsolutePath().toString();
    this.gate = gate;
  }

  @Override
  public CompletableFuture<AlterReplicaLogDirsResponseData> handle(
      RequestContext context, AlterReplicaLogDirsRequestData request) {
    AdminRequests.requireClusterAccess(context, Permission.PERMISSION_CLUSTER_OPERATE);
    return gate.logBytes()
        .thenApply(sizes -> {
          List<AlterReplicaLogDirTopicResult> results = new ArrayList<>();
          for (var dir : request.dirs()) {
            dir.topics().forEach(topic -> results.add(resultOf(dir.path(), topic, sizes.keySet())));
          }
          return new AlterReplicaLogDirsResponseData().setResults(results);
        });
  }

  private AlterReplicaLogDirTopicResult resultOf(
      String path, AlterReplicaLogDirTopic asked, Set<Long> localGroups) {
    var result = new AlterReplicaLogDirTopicResult().setTopicName(asked.name());
    for (int number : asked.partitions()) {
      Errors error =
          path.equals(directory)
              ? find(cluster.topic(asked.name()), number, localGroups)
              : Errors.LOG_DIR_NOT_FOUND;
      result
          .partitions()
          .add(
              new AlterReplicaLogDirPartitionResult()
                  .setPartitionIndex(number)
                  .setErrorCode(error.code()));
    }
    return result;
  }

  private static Errors find(@Nullable TopicImage topic, int number, Set<Long> localGroups) {
    if (topic == null || number < 0 || number >= topic.partitions().size()) {
      return Errors.UNKNOWN_TOPIC_OR_PARTITION;
    }
    return localGroups.contains(topic.partitions().get(number).raftGroupId())
        ? Errors.NONE
        : Errors.REPLICA_NOT_AVAILABLE;
  }
}
