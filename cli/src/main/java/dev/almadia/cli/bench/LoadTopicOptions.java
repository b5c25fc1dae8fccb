// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.bench;

import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.AlmadiaException;
import dev.almadia.v1.CreateTopicRequest;
import dev.almadia.v1.Topic;
import io.grpc.Status;
import picocli.CommandLine.Option;

/** The topic that a load writes to. Filled in by picocli. */
final class LoadTopicOptions {
  @Option(
      names = "--topic",
      required = true,
      paramLabel = "TOPIC",
      description = "Topic to write to")
  String name;

  @Option(names = "--create", description = "Create the topic if it does not exist")
  private boolean create;

  @Option(
      names = "--partitions",
      paramLabel = "N",
      description = "With --create: number of partitions (default 1)")
  private int partitions = 1;

  @Option(
      names = "--replication-factor",
      paramLabel = "N",
      description = "With --create: replicas of each partition")
  private int replicationFactor;

  /** Creates the topic if that was asked for, and returns its number of partitions. */
  int prepare(AlmadiaClient client) {
    try {
      return client.admin().getTopic(name).getPartitions();
    } catch (AlmadiaException e) {
      if (!create || e.code() != Status.Code.NOT_FOUND) {
        throw e;
      }
    }
    Topic wanted =
        Topic.newBuilder()
            .setTopic(name)
            .setPartitions(partitions)
            .setReplicationFactor(replicationFactor)
            .build();
    return client
        .admin()
        .createTopic(CreateTopicRequest.newBuilder().setTopic(wanted).build())
        .getPartitions();
  }
}
