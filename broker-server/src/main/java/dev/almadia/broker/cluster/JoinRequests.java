// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster;

import dev.almadia.broker.cluster.core.DiskNeed;
import dev.almadia.broker.cluster.core.health.Obstacles;
import dev.almadia.broker.config.Endpoint;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.ClusterErrors;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.metadata.core.BrokerImage;
import dev.almadia.broker.metadata.core.FormerDisk;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.features.FeatureLevels;
import dev.almadia.broker.metadata.core.features.Features;
import dev.almadia.broker.routing.BrokerIdentity;
import dev.almadia.broker.routing.core.Router;
import dev.almadia.broker.transport.peer.PeerAddresses;
import dev.almadia.internal.v1.AskClusterRequest;
import dev.almadia.internal.v1.AskClusterResponse;
import dev.almadia.internal.v1.BrokerRegistration;
import dev.almadia.internal.v1.MetadataCommand;
import dev.almadia.internal.v1.PeerHello;
import dev.almadia.internal.v1.RegisterBrokerResponse;
import dev.almadia.raft.core.config.GroupConfig;
import dev.almadia.raft.core.config.ReplicaId;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.v1.ErrorReason;
import java.util.List;
import java.util.Set;

/** Answers the requests of brokers that want to join the cluster. Any thread. */
final class JoinRequests {
  private final ControlContext context;
  private final Router router;
  private final PeerAddresses peerAddresses;
  private final Set<Integer> initialBrokers;
  private final DiskRedundancyCheck redundancy;
  private final DiskProofs proofs;

  JoinRequests(ControlParts parts) {
    this.context = parts.context();
    this.router = parts.router();
    this.peerAddresses = parts.addresses();
    this.initialBrokers = parts.facts().initialBrokers();
    this.redundancy = new DiskRedundancyCheck(parts);
    this.proofs = new DiskProofs(parts);
  }

  /** Decides on a registration. Call it on the metadata leader. */
  Decision<MetadataCommand> register(MetadataImage image, BrokerRegistration broker) {
    int brokerId = broker.getBrokerId();
    if (image.wasGivenUp(brokerId, broker.getIncarnation())) {
      return Decision.refuse(ClusterErrors.brokerDecommissioned(brokerId));
    }
    if (broker.getFeatureLevel() < image.featureLevel()) {
      return Decision.refuse(
          ClusterErrors.versionTooOld(List.of(brokerId), image.featureVersion()));
    }
    BrokerImage known = image.brokers().get(brokerId);
    if (known == null || known.incarnation().equals(broker.getIncarnation())) {
      return Decision.accept(commandOf(broker));
    }
    // A disk that was given up cannot register again, and its replacement needs no checks.
    return Features.reachesFloor(image) || image.wasGivenUp(brokerId, known.incarnation())
        ? checkOtherDisk(image, known, broker).then(ok -> Decision.accept(commandOf(broker)))
        : excuse(known);
  }

  /**
   * Below the floor, a broker on another disk shows that the registered disk will not start with a
   * newer version. That disk stays registered, but no longer holds the raise back. The replacement
   * follows after the raise, so it has the checks and the ways out of every other lost disk.
   */
  private Decision<MetadataCommand> excuse(BrokerImage known) {
    return known.featureLevel() >= FeatureLevels.OLDEST
        ? Decision.refuse(waitsForFloor(known.brokerId()))
        : Decision.accept(
            commandOf(
                known.registration().toBuilder().setFeatureLevel(FeatureLevels.OLDEST).build()));
  }

  private static BrokerError waitsForFloor(int brokerId) {
    return BrokerError.of(
            ErrorReason.ERROR_REASON_BROKER_STARTING,
            "its data directory is new, and the cluster first raises its feature level",
            "broker_id",
            brokerId)
        .with(Obstacles.HINT, "start every other broker with the new version");
  }

  private MetadataCommand commandOf(BrokerRegistration broker) {
    return MetadataCommand.newBuilder()
        .setTimeMs(context.wallMillis())
        .setRegisterBroker(broker)
        .build();
  }

  /**
   * The response to a registration that was applied. The image may be later and name another disk,
   * whose life this one must not get.
   */
  static RegisterBrokerResponse responseTo(
      BrokerRegistration broker, MetadataCommand applied, MetadataImage image) {
    int brokerId = broker.getBrokerId();
    if (!applied.getRegisterBroker().getIncarnation().equals(broker.getIncarnation())) {
      throw new BrokerException(waitsForFloor(brokerId));
    }
    if (image.wasGivenUp(brokerId, broker.getIncarnation())) {
      throw new BrokerException(ClusterErrors.brokerDecommissioned(brokerId));
    }
    FormerDisk former = image.formerDisk(brokerId, broker.getIncarnation());
    Integer replica = former == null ? null : former.replicas().get(MetadataImage.METADATA_GROUP);
    return RegisterBrokerResponse.newBuilder()
        .setClusterId(image.clusterId())
        .setMetadataLife(
            replica == null ? image.metadataGroup().lifeOf(brokerId) : ReplicaId.life(replica))
        .build();
  }

  /**
   * A new disk waits while some Raft group needs the last one: it may be an empty directory that
   * the broker got by mistake. A former disk at the registered address undoes such a mistake, and
   * does not wait. At another address it must be needed.
   */
  private Decision<Ok> checkOtherDisk(
      MetadataImage image, BrokerImage known, BrokerRegistration broker) {
    String incarnation = broker.getIncarnation();
    int brokerId = known.brokerId();
    if (context.isReachable(brokerId) && !context.linkedDisk(brokerId).equals(incarnation)) {
      return Decision.refuse(
          BrokerError.of(
              ErrorReason.ERROR_REASON_BROKER_ID_IN_USE,
              "Broker id "
                  + brokerId
                  + " is in use by the broker at "
                  + known.internalEndpoint()
                  + ", which is alive; take another broker-id, or stop that one first",
              "broker_id",
              brokerId,
              "endpoint",
              known.internalEndpoint()));
    }
    FormerDisk former = image.formerDisk(brokerId, incarnation);
    GroupView view = context.raft().view(MetadataImage.METADATA_GROUP);
    GroupConfig members = view == null ? GroupConfig.UNKNOWN : view.config();
    int replica =
        former == null ? 0 : former.replicas().getOrDefault(MetadataImage.METADATA_GROUP, 0);
    if (members.barred().contains(replica)) {
      // A forced recovery of the metadata has excluded it.
      return Decision.refuse(ClusterErrors.brokerDecommissioned(brokerId));
    }
    if (image.wasGivenUp(brokerId, known.incarnation())
        || (former != null && known.internalEndpoint().equals(broker.getInternalEndpoint()))) {
      return Decision.ok();
    }
    DiskNeed need = redundancy.needOf(brokerId, incarnation);
    if (need == null) {
      return Decision.refuse(
          BrokerError.of(
                  ErrorReason.ERROR_REASON_BROKER_STARTING,
                  former == null
                      ? "its data directory is new, and the cluster checks whether it needs the last one"
                      : "its data directory was replaced, and the cluster checks whether it needs it",
                  "broker_id",
                  brokerId)
              .with(Obstacles.HINT, Obstacles.WAIT));
    }
    return former == null
        ? need.checkReplace(brokerId)
        : need.checkReturn(former, members.has(replica), known.internalEndpoint());
  }

  /**
   * Responds at any time, even before this broker has joined a cluster or replayed its metadata. It
   * must report what its disk knows then, too. Otherwise a broker that lost its disk would take
   * both for new, and vote again.
   */
  AskClusterResponse answer(AskClusterRequest request) {
    int asker = request.getBrokerId();
    BrokerIdentity identity = context.identity();
    MetadataImage image = context.image();
    int leader = router.leaderOf(MetadataImage.METADATA_GROUP).brokerId();
    AskClusterResponse.Builder answer =
        AskClusterResponse.newBuilder()
            .setBrokerId(context.brokerId())
            .setIncarnation(identity.incarnation())
            .setClusterId(identity.clusterId())
            .setMetadataLeaderBrokerId(leader)
            .addAllInitialBrokerIds(initialBrokers)
            .setDecommissioned(image.wasGivenUp(asker, request.getIncarnation()))
            .setFormerDisk(image.formerDisk(asker, request.getIncarnation()) != null);
    BrokerImage registered = image.brokers().get(asker);
    if (registered != null && registered.incarnation().equals(request.getIncarnation())) {
      answer.setMetadataLife(image.metadataGroup().lifeOf(asker));
    }
    PeerHello invitation = context.invitation();
    if (identity.hasEntered()) {
      answer.setFormed(true).putAllFormedWith(identity.formedWith());
    } else if (invitation != null) {
      answer.setInvitation(invitation);
    }
    noteAddressOf(image, request);
    long forgotten = context.forgottenRound(asker, request.getIncarnation(), request.getDiskRuns());
    answer.setForgottenRound(forgotten);
    if (forgotten == 0 && !request.getPutBack()) {
      proofs.forget(asker);
    } else if (leadsMetadata()) {
      DiskNeed need = redundancy.needOf(asker, request.getIncarnation());
      if (need != null) {
        answer.setNeededFor(
            need.neededFor().isEmpty() ? proofs.neededFor(asker) : need.neededFor());
      }
    }
    context
        .waiting()
        .heard(
            asker,
            request.getIncarnation(),
            forgotten > 0 && !request.hasObstacle()
                ? Obstacles.ofRefusal(asker, ClusterErrors.dataPutBack(asker, forgotten))
                : request.getObstacle());
    image.brokers().values().forEach(broker -> answer.addBrokers(registrationOf(broker)));
    return answer.build();
  }

  /** With a leader, the metadata does not need the vote of a former disk. */
  private boolean hasLeader() {
    GroupView view = context.raft().view(MetadataImage.METADATA_GROUP);
    return view != null && view.leaderId() != 0 && context.isReachable(view.leaderId());
  }

  private boolean leadsMetadata() {
    GroupView view = context.raft().view(MetadataImage.METADATA_GROUP);
    return view != null && view.leads();
  }

  /** Remembers the caller's address, so that links come up before the metadata can be changed. */
  private void noteAddressOf(MetadataImage image, AskClusterRequest request) {
    int asker = request.getBrokerId();
    BrokerImage known = image.brokers().get(asker);
    boolean isPeer =
        known != null
            && (known.incarnation().equals(request.getIncarnation())
                || (image.formerDisk(asker, request.getIncarnation()) != null
                    && !context.isReachable(asker)
                    && !hasLeader()));
    if (!isPeer) {
      return;
    }
    try {
      peerAddresses.reached(asker, Endpoint.parse(request.getInternalEndpoint()));
    } catch (IllegalArgumentException e) {
      // The links then use the registered address.
    }
  }

  private BrokerRegistration registrationOf(BrokerImage broker) {
    List<Endpoint> addresses = peerAddresses.of(broker.brokerId());
    return BrokerRegistration.newBuilder()
        .setBrokerId(broker.brokerId())
        .setIncarnation(broker.incarnation())
        .setEndpoint(broker.endpoint())
        .setInternalEndpoint(
            addresses.isEmpty() ? broker.internalEndpoint() : addresses.get(0).toString())
        .setHttpEndpoint(broker.httpEndpoint())
        .setKafkaEndpoint(broker.kafkaEndpoint())
        .setVersion(broker.version())
        .setFeatureLevel(broker.featureLevel())
        .build();
  }
}
