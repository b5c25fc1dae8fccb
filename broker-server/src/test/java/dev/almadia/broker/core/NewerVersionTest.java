// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.Message;
import com.google.protobuf.UnknownFieldSet;
import dev.almadia.broker.coordinator.core.CoordinatorListener;
import dev.almadia.broker.coordinator.core.CoordinatorMachine;
import dev.almadia.broker.metadata.core.MetadataStateMachine;
import dev.almadia.broker.partition.core.producer.PartitionMachine;
import dev.almadia.internal.v1.GroupCommand;
import dev.almadia.internal.v1.GroupRecord;
import dev.almadia.internal.v1.GroupsState;
import dev.almadia.internal.v1.MetadataCommand;
import dev.almadia.internal.v1.OpaqueStoredBatch;
import dev.almadia.internal.v1.PartitionControl;
import dev.almadia.raft.core.Entry;
import dev.almadia.raft.core.EntryDraft;
import dev.almadia.raft.core.EntryId;
import dev.almadia.raft.core.EntryKind;
import dev.almadia.raft.core.NewerVersionException;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.raft.shard.StateMachine;
import java.nio.ByteBuffer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Machines neither skip nor misread what a newer version wrote: they say what they do not know. */
class NewerVersionTest {
  private static final UnknownFieldSet LATER =
      UnknownFieldSet.newBuilder()
          .addField(99, UnknownFieldSet.Field.newBuilder().addVarint(1).build())
          .build();

  private final MetadataStateMachine metadata = new MetadataStateMachine();
  private final PartitionMachine partition = new PartitionMachine(view -> {}, () -> true);
  private final CoordinatorMachine groups =
      new CoordinatorMachine(
          new CoordinatorListener() {
            @Override
            public void groupChanged(String group) {}

            @Override
            public void viewChanged(GroupView view) {}
          });

  private static byte[] later(Message message) {
    return message.toBuilder().setUnknownFields(LATER).build().toByteArray();
  }

  private static void assertNewer(
      StateMachine machine, EntryKind kind, byte[] payload, String found) {
    assertThatThrownBy(() -> apply(machine, kind, payload))
        .isInstanceOf(NewerVersionException.class)
        .hasMessage(found);
  }

  private static void apply(StateMachine machine, EntryKind kind, byte[] payload) {
    machine.apply(Entry.seal(1, new EntryId(1, 1), new EntryDraft(kind, 0, 0, payload)));
  }

  @Test
  void commandsThatTheyDoNotKnow() {
    String found = "a command of kind [99]";
    assertNewer(metadata, EntryKind.DATA, later(MetadataCommand.getDefaultInstance()), found);
    GroupCommand command = GroupCommand.newBuilder().setGroup("g").build();
    assertNewer(groups, EntryKind.CONTROL, later(command), found);
  }

  /** They were refused when they came, and are for ever. */
  @Test
  void commandsThatSayNothingAreRefusedAsEver() {
    apply(metadata, EntryKind.DATA, new byte[0]);
    apply(groups, EntryKind.CONTROL, new byte[0]);

    assertThat(metadata.resultOf(1).outcome().isRefused()).isTrue();
    assertThat(groups.resultOf(1).hasFailure()).isTrue();
  }

  @Test
  void whatEntriesOfPartitionsSay() {
    byte[] control = later(PartitionControl.getDefaultInstance());
    assertNewer(partition, EntryKind.CONTROL, control, "a control entry with content [99]");
    byte[] batch = later(OpaqueStoredBatch.newBuilder().setRecordCount(1).build());
    assertNewer(partition, EntryKind.DATA, batch, "a batch with field 99");
    // Fields 9 and 10: the producer and the record ids, each with a field 15.
    byte[] stamp = {0x4A, 2, 0x78, 1};
    assertNewer(partition, EntryKind.DATA, stamp, "a producer with field 15");
    byte[] ids = {0x52, 2, 0x78, 1};
    assertNewer(partition, EntryKind.DATA, ids, "record ids with fields [15]");
  }

  private static byte[] partitionState(int version, byte[] producers, byte... recordIds) {
    return ByteBuffer.allocate(21 + producers.length + recordIds.length)
        .put((byte) version)
        .putLong(5)
        .putLong(6)
        .putInt(producers.length)
        .put(producers)
        .put(recordIds)
        .array();
  }

  @Test
  void states() {
    assertThat(partition.canRestore(partitionState(101, new byte[0]))).isTrue();
    assertThat(partition.canRestore(partitionState(100, new byte[0]))).isFalse();
    assertNewer(
        partition, partitionState(105, new byte[0]), "the state of a partition in version 105");
    assertNewer(
        partition,
        ByteBuffer.allocate(22).put((byte) 104).putLong(5).putLong(6).put((byte) 99).array(),
        "the state of a partition with section 99");
    assertNewer(partition, partitionState(101, new byte[] {5}), "producers in version 5");
    assertNewer(partition, partitionState(101, new byte[0], (byte) 2), "record ids in version 2");
    GroupRecord group = GroupRecord.newBuilder().setGroup("g").setUnknownFields(LATER).build();
    assertNewer(
        groups,
        GroupsState.newBuilder().addGroups(group).build().toByteArray(),
        "consumer groups with fields that are not known");
  }

  private static void assertNewer(StateMachine machine, byte[] state, String found) {
    assertThatThrownBy(() -> machine.canRestore(state))
        .isInstanceOf(NewerVersionException.class)
        .hasMessage(found);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          0.3.0  | 0.2.0          | 0.3.0 or later
          0.10.0 | 0.9.1          | 0.10.0 or later
          1.0    | 0.9.1-SNAPSHOT | 1.0 or later
          0.2.0  | 0.2.0-SNAPSHOT | the version that the other brokers run
          0.2.0  | 0.3.0          | the version that the other brokers run
          ''     | 0.3.0          | the version that the other brokers run
          """)
  void theAdviceNamesTheVersionIfThatHelps(String needed, String own, String install) {
    assertThat(NewerVersions.advice(needed, own))
        .isEqualTo("written by a newer version: install " + install);
  }
}
