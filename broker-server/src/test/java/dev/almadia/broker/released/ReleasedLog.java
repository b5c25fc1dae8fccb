// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.released;

import dev.almadia.broker.coordinator.core.CoordinatorListener;
import dev.almadia.broker.coordinator.core.CoordinatorMachine;
import dev.almadia.broker.metadata.core.ImageHash;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.MetadataStateMachine;
import dev.almadia.broker.partition.core.producer.PartitionMachine;
import dev.almadia.raft.core.Entry;
import dev.almadia.raft.core.EntryDraft;
import dev.almadia.raft.core.EntryId;
import dev.almadia.raft.core.EntryKind;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.raft.shard.StateMachine;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;

/**
 * Entries of a group, and what the version that made them derived from them.
 *
 * @param name what it is, for people
 * @param groupId the group; it says which machine the entries are for
 * @param startIndex index of the state before the first entry
 * @param startState empty for a log from its beginning
 * @param entries consecutive
 * @param middle so many entries were applied when the state was taken as bytes
 * @param middleState these bytes; empty for metadata below feature level 2, which have none
 * @param hash of the state after the last entry
 */
@SuppressWarnings("ArrayRecordComponent") // equality is never asked for
record ReleasedLog(
    String name,
    long groupId,
    long startIndex,
    byte[] startState,
    List<Entry> entries,
    int middle,
    byte[] middleState,
    String hash) {

  /** A log with what the present code makes of it. */
  static ReleasedLog of(
      String name, long groupId, long startIndex, byte[] startState, List<Entry> entries) {
    StateMachine machine = newMachine(groupId);
    if (startIndex > 0) {
      machine.restore(startState);
    }
    int middle = entries.size() / 2;
    entries.subList(0, middle).forEach(machine::apply);
    byte[] middleState = machine.keepsLog() ? new byte[0] : machine.checkpoint();
    entries.subList(middle, entries.size()).forEach(machine::apply);
    return new ReleasedLog(
        name, groupId, startIndex, startState, entries, middle, middleState, hashOf(machine));
  }

  static StateMachine newMachine(long groupId) {
    if (groupId == MetadataImage.METADATA_GROUP) {
      return new MetadataStateMachine();
    }
    if (MetadataImage.isCoordinator(groupId)) {
      return new CoordinatorMachine(
          new CoordinatorListener() {
            @Override
            public void groupChanged(String group) {}

            @Override
            public void viewChanged(GroupView view) {}
          });
    }
    return new PartitionMachine(view -> {}, () -> true);
  }

  /** Of all that replicas must agree on. */
  static String hashOf(StateMachine machine) {
    if (machine.keepsLog()) {
      return ImageHash.of(((MetadataStateMachine) machine).image());
    }
    try {
      return HexFormat.of()
          .formatHex(MessageDigest.getInstance("SHA-256").digest(machine.checkpoint()));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException(e);
    }
  }

  void writeTo(DataOutputStream out) throws IOException {
    out.writeUTF(name);
    out.writeLong(groupId);
    out.writeLong(startIndex);
    writeBytes(out, startState);
    out.writeInt(entries.size());
    for (Entry entry : entries) {
      out.writeLong(entry.term());
      out.writeByte(entry.kind().number());
      out.writeLong(entry.nextOffset());
      out.writeLong(entry.header().maxTimestampMs());
      writeBytes(out, entry.payload());
    }
    out.writeInt(middle);
    writeBytes(out, middleState);
    out.writeUTF(hash);
  }

  static ReleasedLog readFrom(DataInputStream in) throws IOException {
    String name = in.readUTF();
    long groupId = in.readLong();
    long startIndex = in.readLong();
    byte[] startState = readBytes(in);
    List<Entry> entries = new ArrayList<>();
    long index = startIndex;
    for (int left = in.readInt(); left > 0; left--) {
      long term = in.readLong();
      EntryKind kind = EntryKind.of(in.readByte());
      long nextOffset = in.readLong();
      long maxTimestampMs = in.readLong();
      index++;
      entries.add(
          Entry.seal(
              groupId,
              new EntryId(term, index),
              new EntryDraft(kind, nextOffset, maxTimestampMs, readBytes(in))));
    }
    int middle = in.readInt();
    byte[] middleState = readBytes(in);
    return new ReleasedLog(
        name, groupId, startIndex, startState, entries, middle, middleState, in.readUTF());
  }

  private static void writeBytes(DataOutputStream out, byte[] bytes) throws IOException {
    out.writeInt(bytes.length);
    out.write(bytes);
  }

  private static byte[] readBytes(DataInputStream in) throws IOException {
    return in.readNBytes(in.readInt());
  }

  @Override
  public String toString() {
    return name + " (" + entries.size() + " entries)";
  }
}
