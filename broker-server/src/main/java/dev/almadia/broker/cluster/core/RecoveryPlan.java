// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.core;

import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.broker.metadata.core.PartitionImage;
import dev.almadia.broker.metadata.core.topics.RestoreAdvice;
import dev.almadia.broker.metadata.core.topics.TopicTiering;
import dev.almadia.internal.v1.SegmentReport;
import dev.almadia.raft.core.config.GroupConfig;
import dev.almadia.raft.core.config.ReplicaId;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The plan of an unsafe recovery. In each Raft group without a quorum, the replica with the
 * greatest last entry leads, and all other survivors stay members. Every committed entry is on some
 * member of each quorum; entries that this replica lacks are lost. Pure; computed from the
 * surviving brokers' reports.
 *
 * @param raftGroups by Raft group id, so the metadata group comes first
 * @param confirm a text that confirms only this plan
 */
public record RecoveryPlan(List<RaftGroup> raftGroups, String confirm) {
  private static final int HASH_CHARS = 12;

  public RecoveryPlan {
    raftGroups = List.copyOf(raftGroups);
  }

  /**
   * A replica as its broker describes it.
   *
   * @param replicaId the replica
   * @param config members that it knows; without voters if it never heard of its Raft group
   * @param lastTerm term of its last entry
   * @param lastIndex index of that
   * @param endOffset record offset after that
   * @param segments what it lacks of its segments
   */
  public record Replica(
      int replicaId,
      GroupConfig config,
      long lastTerm,
      long lastIndex,
      long endOffset,
      SegmentReport segments) {
    int brokerId() {
      return ReplicaId.broker(replicaId);
    }
  }

  /**
   * A Raft group without a quorum.
   *
   * @param raftGroupId the Raft group
   * @param survivor the replica that is to lead; null if none is left
   * @param voters replica ids that go on; empty if none is left
   * @param loss what may be lost, one line for people
   */
  public record RaftGroup(
      long raftGroupId, @Nullable Replica survivor, List<Integer> voters, String loss) {
    public RaftGroup {
      voters = List.copyOf(voters);
    }
  }

  /**
   * Plans a recovery.
   *
   * @param lost brokers that are lost for good
   * @param seen by Raft group: healthy replicas on brokers that are not lost, each of which has
   *     answered
   */
  public static RecoveryPlan of(
      MetadataImage image, NavigableSet<Integer> lost, NavigableMap<Long, List<Replica>> seen) {
    NavigableMap<Long, RaftGroup> raftGroups = new TreeMap<>();
    for (var entry : seen.entrySet()) {
      long raftGroupId = entry.getKey();
      boolean isKnown =
          raftGroupId == MetadataImage.METADATA_GROUP || image.partitionOf(raftGroupId) != null;
      RaftGroup raftGroup = isKnown ? raftGroupOf(raftGroupId, entry.getValue()) : null;
      if (raftGroup != null) {
        raftGroups.put(raftGroupId, raftGroup);
      }
    }
    for (PartitionOfTopic placed : image.partitionsByRaftGroup().values()) {
      long raftGroupId = placed.partition().raftGroupId();
      if (hasNoSurvivor(placed.partition(), lost, seen.getOrDefault(raftGroupId, List.of()))) {
        raftGroups.put(
            raftGroupId, new RaftGroup(raftGroupId, null, List.of(), wholeLossOf(image, placed)));
      }
    }
    return new RecoveryPlan(List.copyOf(raftGroups.values()), confirm(lost, raftGroups));
  }

  /** Whether each replica is on a lost broker, or is an empty one that has replaced a lost disk. */
  private static boolean hasNoSurvivor(
      PartitionImage partition, NavigableSet<Integer> lost, List<Replica> seen) {
    Set<Integer> without = new TreeSet<>(lost);
    seen.forEach(one -> without.add(one.brokerId()));
    return seen.stream().allMatch(one -> one.lastIndex() == 0 && one.config().voters().isEmpty())
        && without.containsAll(partition.replicas())
        && lost.stream().anyMatch(partition::touches);
  }

  private static String wholeLossOf(MetadataImage image, PartitionOfTopic placed) {
    String why = "no replica is left besides those on brokers " + placed.partition().replicas();
    if (!TopicTiering.wasEverOn(placed.topic().config())) {
      return "all its records: " + why + "; it stays without a leader, delete its topic";
    }
    return "the records that were not uploaded: "
        + why
        + "; keep its topic, and restore the others with "
        + RestoreAdvice.command(
            image, placed.topic().name(), String.valueOf(placed.partition().partition()))
        + (RestoreAdvice.isInPlace(image, placed.topic()) ? " after this recovery" : "");
  }

  /**
   * Whether the plan forces a Raft group, or gives up disks so that a partition can be restored.
   */
  public boolean hasEffect(MetadataImage image) {
    return raftGroups.stream()
        .anyMatch(
            raftGroup -> {
              PartitionOfTopic placed = image.partitionOf(raftGroup.raftGroupId());
              return raftGroup.survivor() != null
                  || (placed != null && RestoreAdvice.isInPlace(image, placed.topic()));
            });
  }

  private static @Nullable RaftGroup raftGroupOf(long raftGroupId, List<Replica> seen) {
    Replica best =
        seen.stream()
            .filter(one -> one.config().has(one.replicaId()))
            .max(
                Comparator.comparingLong(Replica::lastTerm)
                    .thenComparingLong(Replica::lastIndex)
                    .thenComparingInt(one -> -one.replicaId()))
            .orElse(null);
    if (best == null) {
      return null;
    }
    NavigableSet<Integer> there = new TreeSet<>();
    seen.forEach(one -> there.add(one.replicaId()));
    if (hasQuorum(best.config().voters(), there) && hasQuorum(best.config().outgoing(), there)) {
      return null;
    }
    List<Integer> voters = new ArrayList<>(there);
    voters.removeIf(id -> !best.config().has(id));
    return new RaftGroup(raftGroupId, best, voters, lossOf(best, voters) + lostSegments(seen));
  }

  /** Survivors copy from each other, so only what they all lack is lost. */
  private static String lostSegments(List<Replica> survivors) {
    long from =
        survivors.stream()
            .mapToLong(one -> one.segments().getMissingFromOffset())
            .max()
            .orElseThrow();
    long to =
        survivors.stream()
            .mapToLong(one -> one.segments().getMissingToOffset())
            .min()
            .orElseThrow();
    return from < to
        ? "; and segments from offset " + from + " to " + (to - 1) + ", which no survivor has"
        : "";
  }

  private static boolean hasQuorum(List<Integer> members, NavigableSet<Integer> there) {
    long count = members.stream().filter(there::contains).count();
    return members.isEmpty() || count * 2 > members.size();
  }

  private static String lossOf(Replica best, List<Integer> voters) {
    NavigableSet<Integer> gone = new TreeSet<>();
    for (int member : best.config().voters()) {
      if (!voters.contains(member)) {
        gone.add(ReplicaId.broker(member));
      }
    }
    for (int member : best.config().outgoing()) {
      if (!voters.contains(member)) {
        gone.add(ReplicaId.broker(member));
      }
    }
    return "what brokers "
        + gone
        + " have acknowledged and broker "
        + best.brokerId()
        + " has not got: anything after index "
        + best.lastIndex()
        + " of term "
        + best.lastTerm();
  }

  /** A confirmation token that is valid only for these brokers, survivors and log ends. */
  private static String confirm(
      NavigableSet<Integer> lost, NavigableMap<Long, RaftGroup> raftGroups) {
    StringBuilder all = new StringBuilder(lost.toString());
    for (RaftGroup raftGroup : raftGroups.values()) {
      Replica survivor = raftGroup.survivor();
      all.append('|').append(raftGroup.raftGroupId()).append(raftGroup.voters());
      if (survivor != null) {
        all.append(survivor.replicaId())
            .append('/')
            .append(survivor.lastTerm())
            .append('/')
            .append(survivor.lastIndex());
      }
    }
    StringBuilder text = new StringBuilder("lose");
    lost.forEach(id -> text.append('-').append(id));
    return text.append('-').append(hash(all.toString())).toString();
  }

  private static String hash(String text) {
    try {
      byte[] digest =
          MessageDigest.getInstance("SHA-256").digest(text.getBytes(StandardCharsets.UTF_8));
      return HexFormat.of().formatHex(digest).substring(0, HASH_CHARS);
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every Java platform has SHA-256", e);
    }
  }
}
