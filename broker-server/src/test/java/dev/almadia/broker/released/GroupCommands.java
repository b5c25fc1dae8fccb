// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.released;

import dev.almadia.broker.coordinator.core.CoordinatorMachine;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.internal.v1.AssignPartitions;
import dev.almadia.internal.v1.CommitGroupOffsets;
import dev.almadia.internal.v1.CopyOffsets;
import dev.almadia.internal.v1.DropGroup;
import dev.almadia.internal.v1.ExpireGroup;
import dev.almadia.internal.v1.ForgetTopics;
import dev.almadia.internal.v1.GroupCommand;
import dev.almadia.internal.v1.GroupRecord;
import dev.almadia.internal.v1.GroupSource;
import dev.almadia.internal.v1.JoinGroup;
import dev.almadia.internal.v1.MemberAway;
import dev.almadia.internal.v1.MemberRecord;
import dev.almadia.internal.v1.OffsetToCommit;
import dev.almadia.internal.v1.PartitionRecord;
import dev.almadia.internal.v1.PauseDeliveries;
import dev.almadia.internal.v1.ReleasePartitions;
import dev.almadia.internal.v1.RemoveGroupMember;
import dev.almadia.internal.v1.ResetGroupOffsets;
import dev.almadia.internal.v1.TopicTargets;
import dev.almadia.raft.core.EntryKind;
import java.util.Collections;
import java.util.List;

/** Commands of a coordinator of all kinds, late and senseless ones among them. */
final class GroupCommands {
  private static final int TOPICS = 3;
  private static final int PARTITIONS = 5;

  private final CommandLog log = new CommandLog(MetadataImage.FIRST_COORDINATOR_RAFT_GROUP);
  private final TransactionCommands transactions = new TransactionCommands(log);
  private final KafkaTransactionCommands kafkaTransactions = new KafkaTransactionCommands(log);

  /** Whether commands have the fields of the feature "owners". */
  private boolean hasOwners;

  /** Whether commands have the fields of feature level 5. */
  private boolean hasLevel5;

  private GroupCommands() {}

  static ReleasedLog mixed(int commands) {
    GroupCommands made = new GroupCommands();
    for (int i = 0; i < commands; i++) {
      made.hasOwners = i >= commands / 3;
      made.hasLevel5 = i >= commands / 2;
      made.any();
    }
    return made.log.named("commands of a coordinator of all kinds");
  }

  /** One more member, partition and group than there can be. */
  static ReleasedLog full() {
    GroupCommands made = new GroupCommands();
    made.log.stepMs = 0;
    for (int i = 0; i <= 1_000; i++) {
      made.add(command("crowd").setJoin(JoinGroup.newBuilder().setMemberId("m" + i)));
    }
    made.add(command("wide").setJoin(JoinGroup.newBuilder().setMemberId("m")));
    for (int i = 0; i <= 10_000; i++) {
      made.add(
          command("g" + i).setReset(ResetGroupOffsets.newBuilder().addOffsets(offset(1, 0, 0, 5))));
    }
    for (int partitions : new int[] {20_001, 20_000}) {
      made.add(
          command("wide")
              .setAssign(
                  made.assignment("wide")
                      .addTopics(
                          TopicTargets.newBuilder()
                              .setTopicId(1)
                              .setTopic("t1")
                              .addAllMembers(Collections.nCopies(partitions, 1)))));
    }
    made.add(
        command("wide").setCommit(CommitGroupOffsets.newBuilder().addOffsets(offset(2, 0, 0, 5))));
    return made.log.named("as many groups, members and partitions as there can be");
  }

  private static GroupCommand.Builder command(String group) {
    return GroupCommand.newBuilder().setGroup(group);
  }

  private void add(GroupCommand.Builder command) {
    if (hasOwners) {
      command
          .setOwner(log.oneOf("", "key:billing", "cn:ann"))
          .setAdmitted(log.random.nextBoolean())
          .setEvicts(log.random.nextInt(9) == 0);
    }
    if (hasLevel5) {
      command.setRemembersTopics(command.hasJoin());
      if (command.hasKafkaTransaction() && log.random.nextInt(9) == 0) {
        command.addReplacedIds("app-" + log.random.nextInt(4));
      }
    }
    log.add(EntryKind.CONTROL, 0, command.setTimeMs(log.timeMs()).build().toByteArray());
  }

  private GroupRecord record(String group) {
    GroupRecord known = ((CoordinatorMachine) log.machine).group(group);
    return known == null ? GroupRecord.getDefaultInstance() : known;
  }

  private static OffsetToCommit offset(int topic, int partition, long sessionId, long offset) {
    return OffsetToCommit.newBuilder()
        .setSource(
            GroupSource.newBuilder()
                .setTopicId(topic)
                .setTopic("t" + topic)
                .setPartition(partition))
        .setPartitionSessionId(sessionId)
        .setOffset(offset)
        .build();
  }

  private AssignPartitions.Builder assignment(String group) {
    GroupRecord known = record(group);
    AssignPartitions.Builder assign =
        AssignPartitions.newBuilder()
            .setMembersRevision(known.getMembersRevision() - (log.random.nextInt(9) == 0 ? 1 : 0))
            .setMetadataRevision(log.random.nextInt(9));
    known.getMembersList().forEach(member -> assign.addMemberIds(member.getJoin().getMemberId()));
    return assign;
  }

  private OffsetToCommit anyOffset(GroupRecord known) {
    if (known.getPartitionsCount() == 0 || log.random.nextInt(5) == 0) {
      int partition = log.random.nextInt(PARTITIONS);
      return offset(1 + log.random.nextInt(TOPICS), partition, 0, log.random.nextInt(9) - 1);
    }
    PartitionRecord partition = log.oneOf(known.getPartitionsList());
    return OffsetToCommit.newBuilder()
        .setSource(partition.getSource())
        .setPartitionSessionId(partition.getPartitionSessionId())
        .setOffset(log.random.nextInt(100))
        .setNote("n".repeat(log.oneOf(0, 3, 512, 513)))
        .setKeepsNote(log.random.nextBoolean())
        .setGivesBack(hasLevel5 && log.random.nextInt(4) == 0)
        .build();
  }

  private void any() {
    String group = log.oneOf("billing", "billing", "ä/odd", "x".repeat(300), "");
    GroupRecord known = record(group);
    MemberRecord member =
        known.getMembersCount() == 0
            ? MemberRecord.getDefaultInstance()
            : log.oneOf(known.getMembersList());
    String id = member.getJoin().getMemberId();
    long epoch = member.getMemberEpoch() - (log.random.nextInt(9) == 0 ? 1 : 0);
    GroupCommand.Builder command = command(group);
    switch (log.random.nextInt(hasLevel5 ? 57 : 53)) {
      case 0, 1, 2 -> add(command.setJoin(join()));
      case 3, 4 ->
          add(command.setAway(MemberAway.newBuilder().setMemberId(id).setMemberEpoch(epoch)));
      case 5 ->
          add(
              command.setRemove(
                  RemoveGroupMember.newBuilder()
                      .setMemberId(id)
                      .setMemberEpoch(log.random.nextBoolean() ? 0 : epoch)
                      .setCause("left")));
      case 6, 7, 8, 9 -> add(command.setAssign(anyAssignment(group, known)));
      case 10, 11, 12 -> add(command.setRelease(release(known, id)));
      case 13 -> add(command.setReset(reset(known)));
      case 14 ->
          add(command.setPause(PauseDeliveries.newBuilder().setUntilMs(log.random.nextInt(3))));
      case 15 ->
          add(
              log.random.nextInt(6) == 0
                  ? command.setDrop(DropGroup.getDefaultInstance())
                  : command);
      case 16 -> add(command.setForgetTopics(ForgetTopics.newBuilder().addTopicIds(TOPICS)));
      case 17 -> log.add(log.oneOf(EntryKind.NOOP, EntryKind.CONTROL), 0, new byte[] {-1});
      case 18, 19, 20, 21, 22, 23 ->
          add(transactions.any(log.oneOf(group, "pipeline"), anyOffset(known)));
      case 24, 25, 26, 27 -> addKafkaChange(log.oneOf(group, "kafka", "connect"));
      case 28, 29, 30, 31, 32, 33, 34, 35 -> add(kafkaTransactions.any(log.oneOf(group, "kafka")));
      case 36, 37, 38, 39 -> addConsumerChange(log.oneOf(group, "consumers", "consumers"));
      case 40 ->
          add(command("consumers").setAssign(anyAssignment("consumers", record("consumers"))));
      case 41, 42, 43 -> add(command(log.oneOf(group, "kafka", "copied")).setCopy(copy(known)));
      case 44, 45 -> addCopiedNote(log.oneOf("import", "teller", "copied"));
      case 53, 54, 55 -> addExpiry(log.oneOf(group, "copied", "kafka"));
      case 56 -> add(transactions.deletion());
      default ->
          add(
              command.setCommit(
                  CommitGroupOffsets.newBuilder()
                      .setMemberId(log.random.nextInt(6) == 0 ? "" : id)
                      .setMemberEpoch(epoch)
                      .setMetadataRevision(log.random.nextInt(9))
                      .addOffsets(anyOffset(known))
                      .addOffsets(anyOffset(known))));
    }
  }

  /** The first step marks the group as idle, and the second deletes it. Some are late. */
  private void addExpiry(String group) {
    for (int steps = 1 + log.random.nextInt(2); steps > 0; steps--) {
      long idleSinceMs = log.random.nextInt(5) == 0 ? 1 : record(group).getIdleSinceMs();
      add(command(group).setExpire(ExpireGroup.newBuilder().setIdleSinceMs(idleSinceMs)));
    }
  }

  private void addKafkaChange(String group) {
    add(command(group).setKafka(KafkaChanges.any(log, record(group).getKafka())));
  }

  private void addConsumerChange(String group) {
    add(command(group).setKafka(KafkaChanges.ofConsumer(log, record(group))));
  }

  private ResetGroupOffsets.Builder reset(GroupRecord known) {
    return ResetGroupOffsets.newBuilder()
        .addOffsets(anyOffset(known))
        .setRequestId(log.oneOf("", "r" + log.random.nextInt(20)));
  }

  /** Some are late, and those of round 0 come from a restore. */
  private CopyOffsets.Builder copy(GroupRecord known) {
    CopyOffsets.Builder copy =
        CopyOffsets.newBuilder()
            .setRound(log.oneOf(0L, 1L, log.lastIndex(), log.lastIndex()))
            .addOffsets(anyOffset(known))
            .putAdoptedMs(1 + log.random.nextInt(TOPICS), adoptedMs())
            .setMetadataRevision(log.random.nextInt(9));
    if (log.random.nextBoolean()) {
      copy.addRemoved(anyOffset(known).getSource());
    }
    if (log.random.nextInt(3) == 0) {
      copy.getSettingsBuilder()
          .setPausedUntilMs(log.oneOf(0L, log.timeMs() + 60_000))
          .getConfigBuilder()
          .setSessionTimeoutMs(log.oneOf(45_000, 60_000));
    }
    return copy;
  }

  private long adoptedMs() {
    return log.oneOf(CommandLog.BEGIN_MS, log.timeMs());
  }

  private void addCopiedNote(String producer) {
    CopyOffsets.Builder copy =
        CopyOffsets.newBuilder()
            .setRound(log.oneOf(1L, log.lastIndex()))
            .setProducerAdoptedMs(adoptedMs());
    copy.getProducerBuilder()
        .setProducerId(producer)
        .setNote("page " + log.random.nextInt(3))
        .setUsedMs(log.timeMs() - 500);
    add(command(producer).setCopy(copy));
  }

  private JoinGroup.Builder join() {
    return JoinGroup.newBuilder()
        .setMemberId(log.oneOf("", "a", "b", "c", "d"))
        .setMemberName("name")
        .setBrokerId(log.random.nextInt(4))
        .addTopics(log.oneOf("t1", "t1", "t2"))
        .setTopicGlob(log.oneOf("", "t*"))
        .setZone(log.oneOf("", "rack-1"))
        .setResumeWindowMs(log.random.nextInt(5_000))
        .setRevokeTimeoutMs(30_000)
        .setDeliveryValue(log.random.nextInt(4))
        .addPrincipals(log.oneOf("key:billing", "cn:ann"))
        .setMetadataRevision(log.random.nextInt(9));
  }

  private AssignPartitions.Builder anyAssignment(String group, GroupRecord known) {
    AssignPartitions.Builder assign = assignment(group);
    for (int topic = 1; topic <= 1 + log.random.nextInt(TOPICS); topic++) {
      TopicTargets.Builder targets =
          TopicTargets.newBuilder().setTopicId(topic).setTopic("t" + topic);
      for (int partition = 0; partition < PARTITIONS; partition++) {
        targets.addMembers(log.random.nextInt(known.getMembersCount() + 1));
      }
      assign.addTopics(targets);
    }
    return assign;
  }

  private ReleasePartitions.Builder release(GroupRecord known, String id) {
    ReleasePartitions.Builder release = ReleasePartitions.newBuilder().setMemberId(id);
    List<PartitionRecord> partitions = known.getPartitionsList();
    for (PartitionRecord partition : partitions) {
      if (log.random.nextInt(3) > 0) {
        release.addPartitionSessionIds(partition.getPartitionSessionId());
      }
    }
    return release;
  }
}
