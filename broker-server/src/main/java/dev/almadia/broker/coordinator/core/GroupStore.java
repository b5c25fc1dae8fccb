// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.core;

import com.google.common.collect.Comparators;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.WireFormat;
import dev.almadia.internal.v1.GroupRecord;
import dev.almadia.internal.v1.GroupsState;
import dev.almadia.internal.v1.PartitionRecord;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a coordinator's groups, and packs those without members. Nothing here unpacks the offsets
 * of more than one group at a time. Shard thread only.
 *
 * <p>A group may be changed only between {@link #open} and {@link #settle}. At other times, {@link
 * #find} may return a copy.
 */
final class GroupStore {
  /** A group that commits for longer than this after its creation is no one-time reader. */
  private static final long LASTING_MS = 60_000;

  /**
   * Such a group is in use until it has not committed for this long. The alert on lag has the same
   * time.
   */
  private static final long IN_USE_MS = 86_400_000;

  /**
   * So many packed groups count as recent, however old they are. Measuring a lag reads the disk.
   */
  static final int RECENT_MIN = 250;

  /** All groups by name; sorted, so that checkpoints are deterministic. */
  private final NavigableMap<String, StoredGroup> groups = new TreeMap<>();

  /** The groups that are not packed. */
  private final NavigableMap<String, ConsumerGroup> unpacked = new TreeMap<>();

  /** Highest partition session id issued in any group; never decreases. */
  private long lastSessionId;

  /**
   * A checkpoint that was read.
   *
   * @param rest all its fields but the groups
   */
  record Restored(GroupStore store, GroupsState rest) {}

  long nextSessionId() {
    return ++lastSessionId;
  }

  long lastSessionId() {
    return lastSessionId;
  }

  int size() {
    return groups.size();
  }

  /** All groups as they are kept, by name. */
  NavigableMap<String, StoredGroup> all() {
    return Collections.unmodifiableNavigableMap(groups);
  }

  /** The groups that are not packed, by name. They include all with members or held offsets. */
  Collection<ConsumerGroup> unpacked() {
    return Collections.unmodifiableCollection(unpacked.values());
  }

  @Nullable StoredGroup peek(String name) {
    return groups.get(name);
  }

  @Nullable ConsumerGroup find(String name) {
    StoredGroup stored = groups.get(name);
    return stored == null ? null : unpack(name, stored);
  }

  ConsumerGroup unpack(String name, StoredGroup stored) {
    return stored instanceof PackedGroup packed
        ? packed.unpack(name, this::nextSessionId)
        : (ConsumerGroup) stored;
  }

  /** Unpacks the group, if it exists, for a change. */
  void open(String name) {
    if (groups.get(name) instanceof PackedGroup packed) {
      put(unpack(name, packed));
    }
  }

  /** Packs the group if it can be. */
  void settle(String name) {
    ConsumerGroup group = unpacked.get(name);
    if (group != null && group.isPackable()) {
      unpacked.remove(name);
      groups.put(name, new PackedGroup(group));
    }
  }

  void put(ConsumerGroup group) {
    groups.put(group.name(), group);
    unpacked.put(group.name(), group);
  }

  void remove(String name) {
    groups.remove(name);
    unpacked.remove(name);
  }

  /** The names of the groups that are in use, and of the packed ones with the newest commits. */
  Set<String> recent(long nowMs) {
    Set<String> names = new HashSet<>(unpacked.keySet());
    Stream<Map.Entry<String, StoredGroup>> packed =
        groups.entrySet().stream().filter(one -> one.getValue() instanceof PackedGroup);
    packed
        .collect(
            Comparators.greatest(
                RECENT_MIN,
                Comparator.comparingLong(
                    (Map.Entry<String, StoredGroup> one) -> one.getValue().activeTimeMs())))
        .forEach(one -> names.add(one.getKey()));
    groups.forEach((name, group) -> {
      long activeMs = group.activeTimeMs();
      if (activeMs > nowMs - IN_USE_MS && activeMs > group.createTimeMs() + LASTING_MS) {
        names.add(name);
      }
    });
    return names;
  }

  /** The bytes of a GroupsState with these groups and the other fields of {@code rest}. */
  byte[] checkpoint(GroupsState rest) {
    CheckpointWriter writer = new CheckpointWriter();
    groups.forEach((name, group) -> writer.add(unpack(name, group)));
    return writer.finish(rest);
  }

  /**
   * Reads a checkpoint; null if its groups are not consistent. Received bytes may hold anything.
   */
  static @Nullable Restored restore(byte[] state) {
    GroupStore store = new GroupStore();
    Set<Long> sessionIds = new HashSet<>();
    GroupsState.Builder rest = GroupsState.newBuilder();
    ByteBuffer in = ByteBuffer.wrap(state);
    try {
      while (in.hasRemaining()) {
        int start = in.position();
        skipField(in);
        GroupsState field = GroupsState.parser().parseFrom(state, start, in.position() - start);
        if (field.getGroupsCount() == 0) {
          rest.mergeFrom(field);
        }
        for (GroupRecord kept : field.getGroupsList()) {
          if (!hasSoundOwners(kept, sessionIds) || !store.maybeAppend(kept)) {
            return null;
          }
        }
      }
    } catch (InvalidProtocolBufferException e) {
      return null;
    }
    store.lastSessionId = rest.getLastSessionId();
    return sessionIds.stream().allMatch(id -> id >= 0 && id <= store.lastSessionId)
        ? new Restored(store, rest.build())
        : null;
  }

  /** Skips a number or a nested message. The parser refuses what is neither, or is cut short. */
  private static void skipField(ByteBuffer in) {
    boolean isNested = (varint(in) & 7) == WireFormat.WIRETYPE_LENGTH_DELIMITED;
    long number = varint(in);
    if (isNested) {
      in.position(in.position() + (int) Math.max(0, Math.min(number, in.remaining())));
    }
  }

  private static long varint(ByteBuffer in) {
    long number = 0;
    byte next = -1;
    for (int shift = 0; next < 0 && in.hasRemaining(); shift += 7) {
      next = in.get();
      number |= (next & 0x7fL) << shift;
    }
    return number;
  }

  /** Takes a group that comes after all others, and that a checkpoint would repeat exactly. */
  private boolean maybeAppend(GroupRecord kept) {
    ConsumerGroup group = new ConsumerGroup(kept, this::nextSessionId);
    if (groups.ceilingKey(group.name()) != null || !group.record().equals(kept)) {
      return false;
    }
    put(group);
    settle(group.name());
    return true;
  }

  /** Adds the group's partition session ids to the set, which must not have them yet. */
  private static boolean hasSoundOwners(GroupRecord group, Set<Long> sessionIds) {
    Set<String> memberIds = new HashSet<>(List.of(""));
    group.getMembersList().forEach(member -> memberIds.add(member.getJoin().getMemberId()));
    for (PartitionRecord partition : group.getPartitionsList()) {
      long sessionId = partition.getPartitionSessionId();
      boolean isOwned = !partition.getMemberId().isEmpty();
      if (!memberIds.contains(partition.getMemberId())
          || !memberIds.contains(partition.getNextMemberId())
          || isOwned != (sessionId != 0)
          || (isOwned && !sessionIds.add(sessionId))) {
        return false;
      }
    }
    return true;
  }
}
