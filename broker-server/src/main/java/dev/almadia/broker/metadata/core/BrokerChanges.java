// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.ClusterErrors;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.broker.metadata.core.frozen.FrozenLevels;
import dev.almadia.codec.text.Quantities;
import dev.almadia.internal.v1.BrokerRegistration;
import dev.almadia.internal.v1.ChangeAccess;
import dev.almadia.internal.v1.InitCluster;
import dev.almadia.internal.v1.OperationRecord;
import dev.almadia.internal.v1.RaiseFeatureLevel;
import dev.almadia.internal.v1.SetBrokerState;
import dev.almadia.raft.core.config.ReplicaId;
import dev.almadia.v1.BrokerState;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.SecurityMode;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/** Applies the metadata commands about brokers. */
final class BrokerChanges {
  private static final String ID_RULE = "must be from 1 to " + ReplicaId.BROKER_ID_MAX;

  private BrokerChanges() {}

  /** Sets the cluster id and the founders. A second such command is ignored. */
  static Decision<Ok> init(ImageEdit edit, InitCluster command) {
    if (!edit.before().clusterId().isEmpty()) {
      return Decision.ok();
    }
    NavigableMap<Integer, String> formedWith = new TreeMap<>(command.getFormedWithMap());
    List<Integer> voters = List.copyOf(formedWith.keySet());
    if (command.getClusterId().isEmpty()) {
      return Decision.refuse(Errors.invalid("cluster_id", "", "must not be empty"));
    }
    if (!voters.stream().allMatch(BrokerChanges::isBrokerId)) {
      return Decision.refuse(
          Errors.invalid("formed_with", voters.toString(), "broker ids " + ID_RULE));
    }
    edit.setClusterId(command.getClusterId());
    edit.setFeatureLevel(command.getFeatureLevel(), command.getFeatureVersion());
    if (command.getSecured()) {
      edit.changeAccess(
          ChangeAccess.newBuilder().setMode(SecurityMode.SECURITY_MODE_ENFORCED).build());
    }
    if (!voters.isEmpty()) {
      MetadataGroupImage raftGroup = MetadataGroupImage.formed(formedWith, edit.index());
      for (BrokerImage known : edit.before().brokers().values()) {
        raftGroup = raftGroup.met(known.brokerId(), known.incarnation(), edit.index());
      }
      edit.setMetadataGroup(raftGroup);
      followAll(edit);
    }
    return Decision.ok();
  }

  /**
   * Registers a broker. Another incarnation means another disk ({@link DiskChanges}). The proposer
   * checks that the last one is down, and that no Raft group needs it. A disk that was given up is
   * refused, because its replicas are no longer members.
   */
  static Decision<Ok> register(ImageEdit edit, BrokerRegistration command) {
    int id = command.getBrokerId();
    if (!isBrokerId(id)) {
      return Decision.refuse(Errors.invalid("broker_id", String.valueOf(id), ID_RULE));
    }
    if (edit.before().wasGivenUp(id, command.getIncarnation())) {
      return Decision.refuse(ClusterErrors.brokerDecommissioned(id));
    }
    if (command.getFeatureLevel() < edit.before().featureLevel()) {
      return Decision.refuse(
          ClusterErrors.versionTooOld(List.of(id), edit.before().featureVersion()));
    }
    BrokerImage known = edit.before().brokers().get(id);
    boolean lostDisk = known != null && !known.incarnation().equals(command.getIncarnation());
    if (known != null && lostDisk) {
      Decision<Ok> outcome = changeDisk(edit, known, command.getIncarnation());
      if (outcome.isRefused()) {
        return outcome;
      }
    }
    String formedWith = edit.metadataGroup().formedWith().get(id);
    if (formedWith != null && !formedWith.equals(command.getIncarnation())) {
      edit.giveUpDisk(id, formedWith);
    }
    edit.setMetadataGroup(edit.metadataGroup().met(id, command.getIncarnation(), edit.index()));
    if (known == null && edit.metadataGroup().members().hasNoLifeLeft(List.of(id))) {
      return Decision.refuse(noLifeLeft(id));
    }
    // A replay must give the image that the brokers of that level had, and they ignored listeners.
    BrokerRegistration stored =
        edit.before().featureLevel() >= FrozenLevels.KAFKA_LISTENERS
            ? command
            : command.toBuilder().clearKafkaListeners().build();
    edit.brokers()
        .put(
            id,
            BrokerImage.of(
                stored, known == null ? BrokerState.BROKER_STATE_ACTIVE : known.state()));
    followAll(edit);
    return Decision.ok();
  }

  /** Raises the feature level if all brokers support it. A level already reached is ignored. */
  static Decision<Ok> raiseFeatureLevel(ImageEdit edit, RaiseFeatureLevel command) {
    MetadataImage image = edit.before();
    if (command.getLevel() <= image.featureLevel()) {
      return Decision.ok();
    }
    List<Integer> behind = image.brokersBelow(command.getLevel());
    if (!behind.isEmpty()) {
      return Decision.refuse(ClusterErrors.versionTooOld(behind, command.getVersion()));
    }
    edit.setFeatureLevel(command.getLevel(), command.getVersion());
    GoalChanges.begin(edit, command);
    return Decision.ok();
  }

  private static boolean isBrokerId(int id) {
    return id >= 1 && id <= ReplicaId.BROKER_ID_MAX;
  }

  private static Decision<Ok> changeDisk(ImageEdit edit, BrokerImage known, String incarnation) {
    int id = known.brokerId();
    int replicas = replicasOn(edit.before(), id);
    Decision<Ok> outcome = DiskChanges.replace(edit, known, incarnation);
    if (outcome.isRefused()) {
      return outcome;
    }
    OperationChanges.endOfBroker(
        edit, id, OperationKind.RESEED, "the disk was lost again; a new operation goes on");
    return OperationChanges.begin(
        edit,
        OperationRecord.newBuilder()
            .setKind(OperationKind.RESEED.apiName())
            .setBrokerId(id)
            .build(),
        replicas);
  }

  /** Gives each replica on the broker a new life. */
  static Decision<Ok> loseReplicas(ImageEdit edit, int id) {
    for (PartitionOfTopic before : edit.before().partitionsByRaftGroup().values()) {
      // As this command has left it: it may have lost another broker's replica before.
      PartitionOfTopic placed = edit.partitionOf(before.partition().raftGroupId());
      if (placed == null || !placed.partition().touches(id)) {
        continue;
      }
      PartitionImage partition = placed.partition();
      if (partition.members().hasNoLifeLeft(List.of(id))) {
        return Decision.refuse(noLifeLeft(id));
      }
      edit.putPartition(
          placed.topic().name(), partition.with(partition.members().lose(id), edit.index()));
    }
    MetadataGroupImage raftGroup = edit.metadataGroup();
    if (raftGroup.members().hasNoLifeLeft(List.of(id))) {
      return Decision.refuse(noLifeLeft(id));
    }
    edit.setMetadataGroup(
        raftGroup.with(raftGroup.members().lose(id), raftGroup.voters().size(), edit.index()));
    return Decision.ok();
  }

  private static BrokerError noLifeLeft(int id) {
    return Errors.invalid(
        "broker_id", String.valueOf(id), "has used up its replica lives; take another broker id");
  }

  /** Every broker that does not vote is a learner, once the Raft group is managed. */
  private static void followAll(ImageEdit edit) {
    MetadataGroupImage raftGroup = edit.metadataGroup();
    if (!raftGroup.isManaged()) {
      return;
    }
    List<Integer> members = new ArrayList<>(raftGroup.voterBrokers());
    Set<Integer> learners = new TreeSet<>(edit.brokers().keySet());
    members.forEach(learners::remove);
    members.addAll(learners);
    edit.setMetadataGroup(
        raftGroup.with(
            raftGroup.members().retarget(members), raftGroup.voters().size(), edit.index()));
  }

  /** Changes a broker's state, and cancels its running drain or decommission. */
  static Decision<Ok> setState(ImageEdit edit, SetBrokerState command) {
    int id = command.getBrokerId();
    BrokerState state = command.getState();
    Decision<Ok> checked = BrokerStates.check(edit.before(), id, state, Set.of());
    BrokerImage known = edit.before().brokers().get(id);
    if (checked.isRefused() || known == null) {
      return checked;
    }
    if (known.state() == state) {
      return Decision.ok();
    }
    edit.brokers().put(id, known.withState(state));
    OperationChanges.endOfBroker(
        edit, id, OperationKind.DRAIN, "broker " + id + " is " + nameOf(edit, id) + " now");
    OperationChanges.endOfBroker(
        edit, id, OperationKind.DECOMMISSION, "broker " + id + " is " + nameOf(edit, id) + " now");
    return command.hasOperation()
        ? OperationChanges.begin(edit, command.getOperation(), replicasOn(edit.before(), id))
        : Decision.ok();
  }

  private static String nameOf(ImageEdit edit, int id) {
    BrokerImage broker = edit.brokers().get(id);
    return broker == null ? "unknown" : broker.stateName();
  }

  private static int replicasOn(MetadataImage image, int id) {
    return (int)
        image.partitionsByRaftGroup().values().stream()
            .filter(placed -> placed.partition().wants(id))
            .count();
  }

  /** Forgets a broker that holds nothing any more. If it comes back, it is another member. */
  static Decision<Ok> remove(ImageEdit edit, int id) {
    MetadataImage image = edit.before();
    BrokerImage known = image.brokers().get(id);
    if (known == null) {
      return Decision.refuse(ClusterErrors.brokerNotFound(id, image.brokers().keySet()));
    }
    int held =
        (int)
            image.partitionsByRaftGroup().values().stream()
                .filter(placed -> placed.partition().touches(id))
                .count();
    MetadataGroupImage raftGroup = image.metadataGroup();
    if (held > 0 || raftGroup.votes(id) || !known.isDecommissioning()) {
      return Decision.refuse(
          BrokerError.of(
              ErrorReason.ERROR_REASON_QUORUM_AT_RISK,
              "Broker "
                  + id
                  + " cannot be removed: it is "
                  + known.stateName()
                  + (raftGroup.votes(id) ? ", votes on metadata" : "")
                  + " and holds "
                  + Quantities.count(held, "replica"),
              "resource",
              "brokers/" + id,
              "affected",
              held));
    }
    edit.brokers().remove(id);
    DiskChanges.giveUpFormer(edit, id);
    edit.giveUpDisk(id, known.incarnation());
    OperationChanges.endOfRemoved(edit, id);
    AccessChanges.refuseCertificateOf(edit, known);
    if (raftGroup.isManaged()) {
      edit.setMetadataGroup(
          raftGroup.with(raftGroup.members().forget(id), raftGroup.voters().size(), edit.index()));
    }
    return Decision.ok();
  }
}
