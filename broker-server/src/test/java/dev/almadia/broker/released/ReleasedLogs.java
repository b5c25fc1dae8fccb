// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.released;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.partition.core.producer.PartitionMachine;
import dev.almadia.broker.partition.core.record.RecordForm;
import dev.almadia.broker.partition.core.record.StoredBatches;
import dev.almadia.internal.v1.GroupCommand;
import dev.almadia.internal.v1.KafkaGroupChange;
import dev.almadia.internal.v1.MetadataCommand;
import dev.almadia.internal.v1.MetadataState;
import dev.almadia.internal.v1.PartitionControl;
import dev.almadia.raft.core.Entry;
import dev.almadia.raft.core.EntryKind;
import dev.almadia.raft.core.log.Checkpoint;
import dev.almadia.raft.core.log.RestoredLog;
import dev.almadia.raft.core.log.StandIn;
import dev.almadia.raft.store.RestoredGroup;
import dev.almadia.storage.RocksLogStore;
import dev.almadia.storage.StoreOptions;
import dev.almadia.v1.Acl;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;

/**
 * The file of logs that a released version has made and applied. To be run with the classes of that
 * version: {@code ReleasedLogs FILE DATA_DIRECTORY}. testing/compat/record does that.
 */
final class ReleasedLogs {
  private ReleasedLogs() {}

  /** Writes the file: logs of a broker's directory, and such as are made at random. */
  public static void main(String[] args) throws IOException {
    List<ReleasedLog> logs = new ArrayList<>(ofDirectory(Path.of(args[1])));
    demandMetadataCheckpoint(logs);
    demandLostBatches(logs);
    logs.add(MetadataCommands.mixed(3_500));
    logs.add(MetadataCommands.full());
    logs.add(GroupCommands.mixed(5_000));
    logs.add(GroupCommands.full());
    logs.add(PartitionEntries.mixed(4_000));
    logs.add(StagedEntries.mixed(2_000));
    logs.add(SegmentEntries.mixed(2_000));
    logs.add(QueueEntries.mixed(1_500));
    logs.add(MirroredEntries.mixed(300));
    logs.add(LostEntries.in(SegmentEntries.mixed(300), index -> index % 20 == 0));
    logs.add(LostEntries.in(QueueEntries.mixed(300), index -> index % 50 == 0));
    logs.add(LostEntries.in(GroupCommands.mixed(300), index -> index % 20 == 0));
    demandEveryKind(logs);
    try (DataOutputStream out =
        new DataOutputStream(new GZIPOutputStream(Files.newOutputStream(Path.of(args[0]))))) {
      out.writeInt(logs.size());
      for (ReleasedLog log : logs) {
        log.writeTo(out);
      }
    }
  }

  /** The directory's metadata log is trimmed, so brokers can only start from its checkpoint. */
  private static void demandMetadataCheckpoint(List<ReleasedLog> logs) throws IOException {
    for (ReleasedLog log : logs) {
      if (log.groupId() == MetadataImage.METADATA_GROUP) {
        MetadataState state = MetadataState.parseFrom(log.startState());
        if (state.getQueueGroupsList().stream()
                .anyMatch(group -> !group.getOwner().isEmpty() && group.hasDeadLetterWriter())
            && state.getQueueGroupsList().stream()
                .flatMap(group -> group.getQueuesList().stream())
                .anyMatch(queue -> queue.getOrigin().getCopied())
            && state.getAccess().getPutPasswordsCount() > 0
            && state.getAccess().getPutAclsList().stream().anyMatch(Acl::getDeny)
            && state.getMirrorsList().stream().anyMatch(stored -> stored.getMirror().getWhole())
            && state.hasCatalogs()
            && state.hasTopicDefaults()) {
          return;
        }
      }
    }
    throw new IllegalStateException(
        "the metadata does not start from a checkpoint with owned and mirrored queue groups, passwords, denies, whole mirrors, catalogs and defaults");
  }

  /** No client can see in which of these forms the directory holds its lost batches. */
  private static void demandLostBatches(List<ReleasedLog> logs) {
    Set<String> missing =
        new LinkedHashSet<>(
            List.of("a stand-in", "a stand-in with a state", "a checkpoint with gaps"));
    for (ReleasedLog log : logs) {
      for (Entry entry : log.entries()) {
        if (entry.kind() == EntryKind.LOST) {
          missing.remove(
              StandIn.of(entry).state() == null ? "a stand-in" : "a stand-in with a state");
        }
      }
      if (log.startIndex() > 0
          && ReleasedLog.newMachine(log.groupId()) instanceof PartitionMachine machine) {
        machine.restore(log.startState());
        if (machine.queues().hasGaps()) {
          missing.remove("a checkpoint with gaps");
        }
      }
    }
    if (!missing.isEmpty()) {
      throw new IllegalStateException("the directory lacks " + missing);
    }
  }

  /** The logs of a release have every kind of entry, command and control entry that it knows. */
  private static void demandEveryKind(List<ReleasedLog> logs) {
    Set<Object> missing = new LinkedHashSet<>(List.of(EntryKind.values()));
    missing.addAll(List.of(RecordForm.values()));
    for (Descriptor type :
        List.of(
            MetadataCommand.getDescriptor(),
            GroupCommand.getDescriptor(),
            KafkaGroupChange.getDescriptor(),
            PartitionControl.getDescriptor())) {
      missing.addAll(type.getRealOneofs().get(0).getFields());
    }
    for (ReleasedLog log : logs) {
      for (Entry entry : log.entries()) {
        missing.remove(entry.kind());
        contentsOf(log.groupId(), entry).forEach(missing::remove);
      }
    }
    if (!missing.isEmpty()) {
      throw new IllegalStateException(
          "add to testing/compat/fill.py or to a random log: " + missing);
    }
  }

  /** The fields that a command sets, or the form of a batch. */
  private static Set<?> contentsOf(long groupId, Entry entry) {
    try {
      if (groupId == MetadataImage.METADATA_GROUP) {
        return entry.kind() == EntryKind.DATA
            ? MetadataCommand.parseFrom(entry.payload()).getAllFields().keySet()
            : Set.of();
      }
      if (entry.kind() != EntryKind.CONTROL) {
        return entry.kind() == EntryKind.DATA
            ? Set.of(StoredBatches.read(entry.payload()).form())
            : Set.of();
      }
      if (!MetadataImage.isCoordinator(groupId)) {
        return PartitionControl.parseFrom(entry.payload()).getAllFields().keySet();
      }
      GroupCommand command = GroupCommand.parseFrom(entry.payload());
      Set<Object> fields = new HashSet<>(command.getAllFields().keySet());
      fields.addAll(command.getKafka().getAllFields().keySet());
      return fields;
    } catch (InvalidProtocolBufferException e) {
      return Set.of(); // the random logs have such entries on purpose
    }
  }

  private static List<ReleasedLog> ofDirectory(Path directory) {
    List<ReleasedLog> logs = new ArrayList<>();
    try (RocksLogStore store = RocksLogStore.open(directory, StoreOptions.defaults())) {
      for (RestoredGroup group : store.restore()) {
        RestoredLog log = group.log();
        long last = log == null ? 0 : log.commitIndex();
        if (log == null || last <= log.prev().index()) {
          continue;
        }
        Checkpoint checkpoint = log.prev().index() == 0 ? null : log.checkpoint();
        long start = checkpoint == null ? 0 : checkpoint.index();
        List<Entry> entries = new ArrayList<>();
        while (start + entries.size() < last) {
          entries.addAll(
              store.read(group.groupId(), start + entries.size() + 1, last, Long.MAX_VALUE));
        }
        logs.add(
            ReleasedLog.of(
                "group " + group.groupId(),
                group.groupId(),
                start,
                checkpoint == null ? new byte[0] : checkpoint.state(),
                entries));
      }
    }
    return logs;
  }

  static List<ReleasedLog> read(Path file) throws IOException {
    List<ReleasedLog> logs = new ArrayList<>();
    try (DataInputStream in =
        new DataInputStream(new GZIPInputStream(Files.newInputStream(file)))) {
      for (int left = in.readInt(); left > 0; left--) {
        logs.add(ReleasedLog.readFrom(in));
      }
    }
    return logs;
  }
}
