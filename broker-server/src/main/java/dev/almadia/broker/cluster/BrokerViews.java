// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster;

import dev.almadia.broker.cluster.core.health.BrokerReading;
import dev.almadia.broker.metadata.core.BrokerImage;
import dev.almadia.broker.metadata.core.ForcedNote;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.core.LeaderTable;
import dev.almadia.broker.routing.core.Router;
import dev.almadia.internal.v1.GetBrokerStatusResponse;
import dev.almadia.internal.v1.LoadReport;
import dev.almadia.raft.core.config.ReplicaId;
import dev.almadia.v1.Balancing;
import dev.almadia.v1.Broker;
import dev.almadia.v1.BrokerLoad;
import dev.almadia.v1.ForcedLine;
import dev.almadia.v1.GetClusterResponse;
import dev.almadia.v1.KafkaListener;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** Describes brokers for the API, from metadata, link state and their own reports. */
final class BrokerViews {
  private final BrokerContext context;
  private final Router router;
  private final ClusterFactsCollector collector;
  private final BrokerStatuses statuses;

  BrokerViews(ControlParts parts, ClusterFactsCollector collector) {
    this.context = parts.context();
    this.router = parts.router();
    this.collector = collector;
    this.statuses = new BrokerStatuses(parts);
  }

  /** The cluster, with the disks and load of the brokers that answer. Never fails. */
  CompletableFuture<GetClusterResponse> cluster(MetadataImage image) {
    return statuses.read(List.of()).thenApply(readings -> cluster(image, readings));
  }

  GetClusterResponse cluster(MetadataImage image, Map<Integer, BrokerReading> readings) {
    LeaderTable.Leader leader = router.leaderOf(MetadataImage.METADATA_GROUP);
    BrokerReading median = BrokerReading.median(readings.values());
    GetClusterResponse.Builder cluster =
        GetClusterResponse.newBuilder()
            .setClusterId(image.clusterId())
            .setMetadataLeaderBrokerId(leader.brokerId())
            .setMetadataTerm(leader.term())
            .setMetadataRevision(image.revision())
            .addAllBrokers(brokers(image))
            .setTopics(image.topics().size())
            .setPartitions(image.partitionsByRaftGroup().size())
            .addAllForced(forced(image));
    for (Broker.Builder broker : cluster.getBrokersBuilderList()) {
      BrokerReading reading = readings.get(broker.getBrokerId());
      if (reading != null) {
        addStatus(broker.setClockOffsetMs(reading.offsetMs(median)), reading.status());
      }
    }
    return cluster.build();
  }

  private static void addStatus(Broker.Builder broker, GetBrokerStatusResponse answer) {
    broker
        .setLogBytes(answer.getLogBytes())
        .setFreeBytes(answer.getFreeBytes())
        .setDiskBytes(answer.getDiskBytes());
    if (answer.hasLoad()) {
      LoadReport load = answer.getLoad();
      broker
          .setTraffic(load.getTraffic())
          .setProduceP99Ms(load.getProduce().getP99Ms())
          .setDiskFullInSeconds(load.getDiskFullInSeconds());
    }
  }

  /** One broker, without its disk; empty if there is none of this id. */
  Broker one(MetadataImage image, int brokerId) {
    return brokers(image).stream()
        .filter(broker -> broker.getBrokerId() == brokerId)
        .findFirst()
        .orElse(Broker.getDefaultInstance());
  }

  /** The audit trail of unsafe recoveries. */
  private List<ForcedLine> forced(MetadataImage image) {
    List<ForcedLine> lines = new ArrayList<>();
    for (ForcedNote note : image.forced()) {
      PartitionOfTopic placed = image.partitionOf(note.raftGroupId());
      lines.add(
          ForcedLine.newBuilder()
              .setTimeMs(note.timeMs())
              .setResource(placed == null ? "cluster" : placed.resource())
              .setMessage(note.message())
              .build());
    }
    return lines;
  }

  Balancing balancing(MetadataImage image) {
    Balancing.Builder shown = Balancing.newBuilder().setLeaderBalancing(image.leaderBalancing());
    int misplaced = 0;
    for (PartitionOfTopic one : image.partitionsByRaftGroup().values()) {
      int leader = router.leaderOf(one.partition().raftGroupId()).brokerId();
      misplaced += leader == one.partition().preferredLeader() ? 0 : 1;
    }
    for (Broker broker : brokers(image)) {
      shown.addBrokers(
          BrokerLoad.newBuilder()
              .setBrokerId(broker.getBrokerId())
              .setReplicas(broker.getReplicas())
              .setLeaders(broker.getLeaders())
              .setPreferredLeaders(broker.getPreferredLeaders()));
    }
    return shown.setMisplacedLeaders(misplaced).build();
  }

  private List<Broker> brokers(MetadataImage image) {
    Map<Integer, Integer> replicas = new HashMap<>();
    Map<Integer, Integer> leaders = new HashMap<>();
    Map<Integer, Integer> preferred = new HashMap<>();
    Map<Integer, Integer> leaving = new HashMap<>();
    for (PartitionOfTopic one : image.partitionsByRaftGroup().values()) {
      one.partition().replicas().forEach(broker -> replicas.merge(broker, 1, Integer::sum));
      preferred.merge(one.partition().preferredLeader(), 1, Integer::sum);
      one.partition()
          .leaving()
          .forEach(replica -> leaving.merge(ReplicaId.broker(replica), 1, Integer::sum));
      int leader = router.leaderOf(one.partition().raftGroupId()).brokerId();
      leaders.merge(leader, 1, Integer::sum);
    }
    List<Broker> brokers = new ArrayList<>();
    for (BrokerImage broker : image.brokers().values()) {
      int id = broker.brokerId();

      brokers.add(
          Broker.newBuilder()
              .setBrokerId(id)
              .setEndpoint(broker.endpoint())
              .setInternalEndpoint(broker.internalEndpoint())
              .setHttpEndpoint(broker.httpEndpoint())
              .setKafkaEndpoint(broker.kafkaEndpoint())
              .addAllKafkaListeners(listenersOf(broker))
              .setVersion(broker.version())
              .setReachable(context.isReachable(id))
              .setReplicas(replicas.getOrDefault(id, 0))
              .setLeaders(leaders.getOrDefault(id, 0))
              .setMetadataVoter(image.metadataGroup().votes(id))
              .setPreferredLeaders(preferred.getOrDefault(id, 0))
              .setLeavingReplicas(leaving.getOrDefault(id, 0))
              .setZone(broker.zone())
              .setState(broker.state())
              .setLastHeardMs(collector.lastHeardMillis(id))
              .setFeatureLevel(broker.featureLevel())
              .build());
    }
    return brokers;
  }

  private static List<KafkaListener> listenersOf(BrokerImage broker) {
    return broker.kafkaListeners().stream()
        .map(listener ->
            KafkaListener.newBuilder()
                .setName(listener.getName())
                .setEndpoint(listener.getEndpoint())
                .build())
        .toList();
  }
}
