// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.released;

import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.broker.metadata.core.MetadataStateMachine;
import dev.almadia.broker.metadata.core.OperationKind;
import dev.almadia.broker.metadata.core.features.FeatureLevels;
import dev.almadia.internal.v1.AddPartitions;
import dev.almadia.internal.v1.Assignment;
import dev.almadia.internal.v1.BrokerRegistration;
import dev.almadia.internal.v1.CreateTopic;
import dev.almadia.internal.v1.DeleteTopic;
import dev.almadia.internal.v1.EndOperation;
import dev.almadia.internal.v1.GroupTarget;
import dev.almadia.internal.v1.InitCluster;
import dev.almadia.internal.v1.KafkaListenerAddress;
import dev.almadia.internal.v1.LoseReplicas;
import dev.almadia.internal.v1.LostReplica;
import dev.almadia.internal.v1.MetadataCommand;
import dev.almadia.internal.v1.NoteForced;
import dev.almadia.internal.v1.OperationRecord;
import dev.almadia.internal.v1.RaiseFeatureLevel;
import dev.almadia.internal.v1.RecordCatalog;
import dev.almadia.internal.v1.RemoveBroker;
import dev.almadia.internal.v1.SetBrokerState;
import dev.almadia.internal.v1.SetClusterConfig;
import dev.almadia.internal.v1.SetMetadataVoters;
import dev.almadia.internal.v1.SetTargets;
import dev.almadia.internal.v1.SettleGroups;
import dev.almadia.internal.v1.SettledGroup;
import dev.almadia.internal.v1.StartOperation;
import dev.almadia.internal.v1.UpdateTopic;
import dev.almadia.raft.core.EntryKind;
import dev.almadia.v1.BrokerState;
import dev.almadia.v1.SettingSources;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicConfig;
import dev.almadia.v1.TopicDefaults;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/** Metadata commands of all kinds, among them such as nobody would propose. */
final class MetadataCommands {
  private static final int BROKERS = 6;
  private static final List<String> NAMES =
      List.of(
          "orders",
          "A-B_c.d",
          "-",
          "_",
          "0",
          "a..b",
          "x".repeat(200),
          ".groups",
          ".hidden",
          "..",
          "",
          "with space",
          "straße",
          "a/b",
          "x".repeat(201),
          "x".repeat(249),
          "x".repeat(250),
          ".schemas",
          "orders\n",
          "ORDERS");

  private final CommandLog log = new CommandLog(MetadataImage.METADATA_GROUP);
  private final AccessChanges access = new AccessChanges(log);

  /** The level that brokers report. */
  private int featureLevel;

  private MetadataCommands() {}

  static ReleasedLog mixed(int commands) {
    MetadataCommands made = new MetadataCommands();
    InitCluster.Builder init = InitCluster.newBuilder().setClusterId("released");
    for (int id = 1; id <= 3; id++) {
      init.putFormedWith(id, "disk-" + id + "-0");
    }
    made.add(MetadataCommand.newBuilder().setInitCluster(init));
    for (int id = 1; id <= BROKERS; id++) {
      made.add(MetadataCommand.newBuilder().setRegisterBroker(made.registration(id, 0)));
    }
    made.upgrade();
    for (int i = 0; i < commands; i++) {
      made.any();
    }
    for (int id = 1; id <= BROKERS; id++) {
      made.add(
          MetadataCommand.newBuilder()
              .setSetBrokerState(
                  SetBrokerState.newBuilder()
                      .setBrokerId(id)
                      .setState(BrokerState.BROKER_STATE_ACTIVE)));
    }
    for (int i = 0; i < 110; i++) {
      made.drainAndOpen(1 + i % BROKERS);
    }
    return made.log.named("metadata commands of all kinds");
  }

  /** Each broker reports the newest level. The cluster's level rises only after the last one. */
  private void upgrade() {
    featureLevel = FeatureLevels.NEWEST;
    for (int id = 1; id <= BROKERS; id++) {
      add(MetadataCommand.newBuilder().setRegisterBroker(registration(id, 0)));
      add(
          MetadataCommand.newBuilder()
              .setRaiseFeatureLevel(
                  RaiseFeatureLevel.newBuilder()
                      .setLevel(featureLevel)
                      .setVersion(FeatureLevels.firstVersionOf(featureLevel))));
    }
    if (image().featureLevel() != featureLevel) {
      throw new IllegalStateException("the feature level has not risen");
    }
  }

  /** So that there are more operations than are remembered. */
  private void drainAndOpen(int broker) {
    SetBrokerState.Builder drain =
        SetBrokerState.newBuilder()
            .setBrokerId(broker)
            .setState(BrokerState.BROKER_STATE_DRAINING)
            .setOperation(
                OperationRecord.newBuilder()
                    .setKind(OperationKind.DRAIN.apiName())
                    .setBrokerId(broker));
    add(MetadataCommand.newBuilder().setSetBrokerState(drain));
    add(
        MetadataCommand.newBuilder()
            .setSetBrokerState(
                SetBrokerState.newBuilder()
                    .setBrokerId(broker)
                    .setState(BrokerState.BROKER_STATE_ACTIVE)));
  }

  /** As many partitions as a cluster can have, and one more. */
  static ReleasedLog full() {
    MetadataCommands made = new MetadataCommands();
    made.add(MetadataCommand.newBuilder().setRegisterBroker(made.registration(1, 0)));
    for (int count : new int[] {60_000, 39_999, 2, 1, 1}) {
      CreateTopic.Builder create =
          CreateTopic.newBuilder()
              .setTopic(
                  Topic.newBuilder()
                      .setTopic("t" + made.log.lastIndex())
                      .setPartitions(count)
                      .setReplicationFactor(1));
      for (int i = 0; i < count; i++) {
        create.addAssignments(Assignment.newBuilder().addBrokerIds(1));
      }
      made.add(MetadataCommand.newBuilder().setCreateTopic(create));
    }
    return made.log.named("as many partitions as there can be");
  }

  private void add(MetadataCommand.Builder command) {
    log.add(EntryKind.DATA, 0, command.setTimeMs(log.timeMs()).build().toByteArray());
  }

  private MetadataImage image() {
    return ((MetadataStateMachine) log.machine).image();
  }

  private BrokerRegistration.Builder registration(int id, int disk) {
    boolean hasTls = featureLevel > 0 && log.random.nextInt(4) > 0;
    return BrokerRegistration.newBuilder()
        .setBrokerId(id)
        .setIncarnation("disk-" + id + "-" + disk)
        .setEndpoint("host-" + id + ":9400")
        .setInternalEndpoint("host-" + id + ":9401")
        .setVersion(FeatureLevels.firstVersionOf(featureLevel))
        .setFeatureLevel(featureLevel)
        .setTls(hasTls)
        .setCertificateFingerprint(hasTls ? access.fingerprint() : "")
        .setKafkaEndpoint(featureLevel > 0 ? "host-" + id + ":9092" : "")
        .addAllKafkaListeners(featureLevel > 0 && id > 3 ? kafkaListeners(id) : List.of())
        .setZone(id % 2 == 0 ? "" : "rack-" + id);
  }

  private static List<KafkaListenerAddress> kafkaListeners(int id) {
    KafkaListenerAddress.Builder listener = KafkaListenerAddress.newBuilder();
    return List.of(
        listener.setName("outside").setEndpoint("host-" + id + ":9092").build(),
        listener.setName("inside").setEndpoint("host-" + id + ":29092").build());
  }

  private int broker() {
    return log.random.nextInt(40) == 0
        ? log.oneOf(0, -1, 9, 70_000)
        : 1 + log.random.nextInt(BROKERS);
  }

  private List<Integer> brokers() {
    List<Integer> ids = new ArrayList<>();
    for (int id = 1; id <= BROKERS; id++) {
      ids.add(id);
    }
    Collections.shuffle(ids, log.random);
    return ids.subList(0, log.random.nextInt(5));
  }

  private GroupTarget.Builder target() {
    List<PartitionOfTopic> known = new ArrayList<>(image().partitionsByRaftGroup().values());
    if (known.isEmpty() || log.random.nextInt(20) == 0) {
      return GroupTarget.newBuilder()
          .setGroupId(log.random.nextInt(2000))
          .addAllBrokerIds(brokers());
    }
    PartitionOfTopic placed = log.oneOf(known);
    List<Integer> ids = new ArrayList<>(placed.partition().replicas());
    int other = 1 + log.random.nextInt(BROKERS);
    if (!ids.isEmpty() && !ids.contains(other)) {
      ids.set(log.random.nextInt(ids.size()), other);
    }
    GroupTarget.Builder target =
        GroupTarget.newBuilder()
            .setGroupId(placed.partition().raftGroupId())
            .addAllBrokerIds(log.random.nextInt(8) == 0 ? brokers() : ids);
    if (log.random.nextBoolean()) {
      target.addAllExpectedBrokerIds(placed.partition().replicas());
    }
    return target;
  }

  private TopicConfig config() {
    return TopicConfig.newBuilder()
        .setDurabilityValue(log.random.nextInt(4))
        .setMaxBatchBytes(log.oneOf(0L, 1L, 1024L, 1L << 20, 1L << 40, -5L))
        .setCompressionValue(log.random.nextInt(7))
        .setDedupWindowMs(log.oneOf(0L, 0L, 1L, 60_000L, -1L))
        .setRetentionTimeMs(log.oneOf(0L, -1L, 1L, 86_400_000L))
        .setRetentionBytes(log.oneOf(0L, -1L, 1L, 1L << 30))
        .setRetentionRecords(log.oneOf(0L, -1L, 5L))
        .setRetentionGroup(log.oneOf("", "", "billing", ".odd", "ä"))
        .setRetentionGroupMaxBytes(log.oneOf(0L, -1L, 7L))
        .mergeFrom(log.random.nextInt(3) == 0 ? laterConfig() : TopicConfig.getDefaultInstance())
        .build();
  }

  /** The settings that need a feature level. */
  private TopicConfig laterConfig() {
    TopicConfig.Builder config =
        TopicConfig.newBuilder()
            .setMaxRecordBytes(log.oneOf(0L, 10L << 20))
            .setCompactionValue(log.random.nextInt(3))
            .setCompactionMaxAgeMs(log.oneOf(0L, 1_000L))
            .setTieringValue(log.random.nextInt(3))
            .setTieringLagMs(log.oneOf(0L, 1_000L))
            .setLocalRetentionTimeMs(log.oneOf(0L, -1L, 1_000L))
            .setLocalRetentionBytes(log.oneOf(0L, -1L, 1L << 20));
    if (log.random.nextBoolean()) {
      config.setCompactionMinAgeMs(log.oneOf(0L, 5L)).setCompactionDeletesMs(log.oneOf(0L, 5L));
    }
    if (log.random.nextInt(4) == 0) {
      config.getRestoredFromBuilder().setClusterId("other").addGroupIds(1_000);
    }
    if (log.random.nextInt(3) == 0) {
      config.setSchemaValueValue(log.random.nextInt(5)).setSchemaKeyValue(log.random.nextInt(5));
      config
          .setSchemaValueSubject(log.oneOf("", "common/*"))
          .setSchemaKeySubject(log.oneOf("", "keys"));
    }
    if (log.random.nextInt(4) == 0) {
      config.setMirroredFrom(MirrorCommands.origin(log, image()));
    }
    return config.build();
  }

  private MetadataCommand.Builder create() {
    String name = log.random.nextBoolean() ? log.oneOf(NAMES) : "t" + log.random.nextInt(30);
    int partitions = 1 + log.random.nextInt(4);
    List<Integer> ids = brokers();
    CreateTopic.Builder create =
        CreateTopic.newBuilder()
            .setTopic(
                Topic.newBuilder()
                    .setTopic(name)
                    .setPartitions(log.random.nextInt(20) == 0 ? 7 : partitions)
                    .setReplicationFactor(ids.size())
                    .setConfig(config())
                    .putLabels("team", "café")
                    .putLabels("", "x".repeat(log.random.nextInt(99))));
    if (log.random.nextBoolean()) {
      create.getTopicBuilder().setSources(sources());
    }
    for (int i = 0; i < partitions; i++) {
      create.addAssignments(Assignment.newBuilder().addAllBrokerIds(ids));
    }
    return MetadataCommand.newBuilder().setCreateTopic(create.setCreatedBy(access.principal()));
  }

  private SettingSources.Builder sources() {
    return SettingSources.newBuilder()
        .addOwn(log.oneOf("durability", "compaction", ""))
        .addCluster(log.oneOf("partitions", "replication-factor", "retention.time", "kafka.x"));
  }

  private TopicDefaults.Builder defaults() {
    return TopicDefaults.newBuilder()
        .setEtag(log.random.nextInt(4) == 0 ? "1" : image().topicDefaults().getEtag())
        .setPartitions(log.random.nextInt(9))
        .setReplicationFactor(log.random.nextInt(9))
        .setConfig(config())
        .putKafkaConfigs("segment.ms", "60000")
        .putKafkaConfigs("compression.type", log.oneOf("zstd", "lz4"));
  }

  private AddPartitions.Builder growth() {
    String topic = topic();
    var known = image().topic(topic);
    int factor =
        known == null || log.random.nextInt(5) == 0
            ? log.random.nextInt(4)
            : known.replicationFactor();
    AddPartitions.Builder growth =
        AddPartitions.newBuilder().setTopic(topic).setExpectedRevision(revision(topic));
    for (int left = log.random.nextInt(3); left > 0; left--) {
      int first = log.random.nextInt(BROKERS);
      Assignment.Builder assignment = growth.addAssignmentsBuilder();
      for (int i = 0; i < factor; i++) {
        assignment.addBrokerIds(1 + (first + i) % BROKERS);
      }
    }
    return growth;
  }

  private String topic() {
    List<String> names = new ArrayList<>(image().topics().keySet());
    names.add("missing");
    return log.oneOf(names);
  }

  private long revision(String topic) {
    var known = image().topic(topic);
    return known == null || log.random.nextBoolean() ? log.random.nextInt(2) : known.revision();
  }

  private OperationRecord.Builder operation() {
    OperationRecord.Builder operation =
        OperationRecord.newBuilder()
            .setKind(
                log.random.nextInt(30) == 0 ? "dance" : log.oneOf(OperationKind.values()).apiName())
            .setBrokerId(broker())
            .setRequestedBy("someone")
            .setThrottleBytesPerSecond(log.oneOf(0L, 0L, 1L << 20, -1L));
    if (log.random.nextInt(3) > 0) {
      for (int i = log.random.nextInt(3); i >= 0; i--) {
        operation.addMoves(target());
      }
      return operation;
    }
    String topic = topic();
    int factor = log.random.nextInt(4);
    operation.setTopic(topic).setReplicationFactor(factor);
    var known = image().topic(topic);
    if (known != null) {
      List<Integer> all = List.of(1, 2, 3, 4, 5, 6);
      known
          .partitions()
          .forEach(partition ->
              operation.addMoves(
                  GroupTarget.newBuilder()
                      .setGroupId(partition.raftGroupId())
                      .addAllBrokerIds(all.subList(0, factor))));
    }
    return operation;
  }

  private long operationId() {
    List<Long> known = new ArrayList<>(image().operations().keySet());
    known.add(5L);
    return log.oneOf(known);
  }

  private SettledGroup settled() {
    if (log.random.nextInt(4) == 0) {
      var group = image().metadataGroup();
      return SettledGroup.newBuilder()
          .setGroupId(MetadataImage.METADATA_GROUP)
          .addAllVoters(group.voters())
          .addAllLearners(group.learners())
          .setTargetRevision(group.targetRevision())
          .build();
    }
    List<PartitionOfTopic> known = new ArrayList<>(image().partitionsByRaftGroup().values());
    if (known.isEmpty()) {
      return SettledGroup.getDefaultInstance();
    }
    PartitionOfTopic placed = log.oneOf(known);
    return SettledGroup.newBuilder()
        .setGroupId(placed.partition().raftGroupId())
        .addAllVoters(placed.partition().target())
        .setTargetRevision(placed.partition().targetRevision() - log.random.nextInt(2))
        .build();
  }

  private void any() {
    int kind = log.random.nextInt(175);
    if (kind >= 172) {
      add(MetadataCommand.newBuilder().setSetTopicDefaults(defaults()));
    } else if (kind >= 157) {
      String topic = topic();
      add(MirrorCommands.any(log, image(), topic, revision(topic)));
    } else if (kind >= 156) {
      log.add(EntryKind.CONFIG, 0, RecoveryCommands.config(log, image()));
    } else if (kind >= 153) {
      add(recovery());
    } else if (kind >= 149) {
      add(MetadataCommand.newBuilder().setCreateSchemaTopic(create().getCreateTopic()));
    } else if (kind >= 146) {
      add(
          MetadataCommand.newBuilder()
              .setStartEmpty(RecoveryCommands.startEmpty(log, image(), target())));
    } else if (kind >= 143) {
      add(
          MetadataCommand.newBuilder()
              .setRestorePartition(RecoveryCommands.restore(log, image(), target())));
    } else if (kind >= 140) {
      add(
          MetadataCommand.newBuilder()
              .setRecordCatalog(
                  RecordCatalog.newBuilder()
                      .setEpoch(1 + log.random.nextInt(5))
                      .setNumber(log.random.nextInt(99))));
    } else if (kind >= 125) {
      add(QueueGroupCommands.any(log, image(), topic()));
    } else if (kind >= 110) {
      add(MetadataCommand.newBuilder().setChangeAccess(access.any()));
    } else if (kind >= 100) {
      add(MetadataCommand.newBuilder().setAddPartitions(growth()));
    } else if (kind < 2) {
      log.add(EntryKind.NOOP, 0, new byte[0]);
    } else if (kind < 3) {
      log.add(EntryKind.DATA, 0, new byte[] {-1, 3, 7}); // no command
    } else {
      add(kind < 45 ? ofTopics(kind) : kind < 75 ? ofGroups(kind) : ofBrokers(kind));
    }
  }

  private MetadataCommand.Builder ofTopics(int kind) {
    MetadataCommand.Builder command = MetadataCommand.newBuilder();
    String topic = topic();
    if (kind < 25) {
      return create();
    }
    if (kind < 36) {
      return command.setUpdateTopic(
          UpdateTopic.newBuilder()
              .setTopic(topic)
              .setExpectedRevision(revision(topic))
              .setConfig(config())
              .setSources(sources())
              .putLabels("n", "" + kind));
    }
    return kind < 44
        ? command.setDeleteTopic(
            DeleteTopic.newBuilder().setTopic(topic).setExpectedRevision(revision(topic)))
        : command;
  }

  private MetadataCommand.Builder ofGroups(int kind) {
    MetadataCommand.Builder command = MetadataCommand.newBuilder();
    if (kind < 52) {
      SetTargets.Builder targets =
          SetTargets.newBuilder().addTargets(target()).addTargets(target());
      return command.setSetTargets(
          log.random.nextBoolean() ? targets : targets.addRunningOperationIds(operationId()));
    }
    if (kind < 60) {
      return command.setSettleGroups(
          SettleGroups.newBuilder().addGroups(settled()).addGroups(settled()));
    }
    if (kind < 67) {
      return command.setStartOperation(StartOperation.newBuilder().setOperation(operation()));
    }
    if (kind < 72) {
      return command.setEndOperation(
          EndOperation.newBuilder()
              .setOperationId(operationId())
              .setEndValue(log.random.nextInt(5))
              .setMessage("because")
              .setDone(log.random.nextInt(4))
              .addBack(target()));
    }
    LoseReplicas.Builder lost = LoseReplicas.newBuilder();
    for (PartitionOfTopic placed : image().partitionsByRaftGroup().values()) {
      if (lost.getReplicasCount() < 2 && log.random.nextInt(9) == 0) {
        lost.addReplicas(
            LostReplica.newBuilder()
                .setGroupId(placed.partition().raftGroupId())
                .setReplicaId(log.oneOf(placed.partition().target()))
                .setIsVoting(log.random.nextBoolean()));
      }
    }
    return command.setLoseReplicas(lost);
  }

  private MetadataCommand.Builder ofBrokers(int kind) {
    MetadataCommand.Builder command = MetadataCommand.newBuilder();
    if (kind < 81) {
      return command.setRegisterBroker(
          registration(broker(), log.random.nextInt(4) == 0 ? log.random.nextInt(30) : 0));
    }
    if (kind < 90) {
      SetBrokerState.Builder state =
          SetBrokerState.newBuilder()
              .setBrokerId(broker())
              .setState(
                  log.oneOf(
                      BrokerState.BROKER_STATE_ACTIVE,
                      BrokerState.BROKER_STATE_ACTIVE,
                      BrokerState.BROKER_STATE_DRAINING,
                      BrokerState.BROKER_STATE_DECOMMISSIONING));
      return command.setSetBrokerState(
          log.random.nextBoolean() ? state : state.setOperation(operation()));
    }
    if (kind < 93) {
      return command.setRemoveBroker(RemoveBroker.newBuilder().setBrokerId(broker()));
    }
    if (kind < 95) {
      return command.setSetMetadataVoters(
          SetMetadataVoters.newBuilder().addAllBrokerIds(brokers()));
    }
    if (kind < 96) {
      return command.setSetClusterConfig(
          SetClusterConfig.newBuilder().setLeaderBalancing(log.random.nextBoolean()));
    }
    return command.setNoteForced(NoteForced.newBuilder().setGroupId(kind).setMessage("forced"));
  }

  private MetadataCommand.Builder recovery() {
    return MetadataCommand.newBuilder()
        .setStartRecovery(
            RecoveryCommands.start(log, image(), broker(), target())
                .setOperation(operation().setKind(OperationKind.RECOVER.apiName())));
  }
}
