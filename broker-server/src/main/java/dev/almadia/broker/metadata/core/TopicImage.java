// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core;

import dev.almadia.v1.MirrorOrigin;
import dev.almadia.v1.PartitionSource;
import dev.almadia.v1.SettingSources;
import dev.almadia.v1.TopicConfig;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * A topic as metadata knows it.
 *
 * @param name its name
 * @param topicId its identity: the metadata index at which it was created
 * @param replicationFactor replicas of each partition
 * @param config settings, with all defaults filled in
 * @param labels free labels
 * @param partitions by number
 * @param revision metadata index of the last change of its settings; the etag shows it
 * @param changeRevision metadata index of its last change of any kind, moves of replicas included
 * @param createTimeMs when it was created, milliseconds since 1970
 * @param createdBy the principal whose quota it counts for; empty if none
 * @param growths each time that partitions were added, oldest first
 * @param sources where its values came from; null if that was never recorded
 * @param replicationGoal the higher replication factor that it waits for; 0 if there is none
 */
public record TopicImage(
    String name,
    long topicId,
    int replicationFactor,
    TopicConfig config,
    Map<String, String> labels,
    List<PartitionImage> partitions,
    long revision,
    long changeRevision,
    long createTimeMs,
    String createdBy,
    List<Growth> growths,
    @Nullable SettingSources sources,
    int replicationGoal) {
  /** The name of the number of partitions among the sources. */
  public static final String PARTITIONS = "partitions";

  /** The name of the replication factor among the sources. */
  public static final String REPLICATION_FACTOR = "replication-factor";

  /**
   * The key of the label that a topic has from its creation by a cluster's restore until its groups
   * have their offsets. A label needs no feature level, and an operator can remove it.
   */
  public static final String AWAITS_OFFSETS = "almadia.awaits-offsets";

  /**
   * One addition of partitions.
   *
   * @param partitionsBefore the number of the first partition that it added
   * @param revision its metadata index
   */
  public record Growth(int partitionsBefore, long revision) {}

  public TopicImage {
    labels = Map.copyOf(labels);
    partitions = List.copyOf(partitions);
    growths = List.copyOf(growths);
    // All topics share the few names, so that their sources need no share of the metadata's heap.
    sources =
        sources == null
            ? null
            : SettingSources.newBuilder()
                .addAllOwn(sources.getOwnList().stream().map(String::intern).toList())
                .addAllCluster(sources.getClusterList().stream().map(String::intern).toList())
                .build();
  }

  /** A topic that has recorded no sources. */
  public TopicImage(
      String name,
      long topicId,
      int replicationFactor,
      TopicConfig config,
      Map<String, String> labels,
      List<PartitionImage> partitions,
      long revision,
      long changeRevision,
      long createTimeMs,
      String createdBy,
      List<Growth> growths) {
    this(
        name,
        topicId,
        replicationFactor,
        config,
        labels,
        partitions,
        revision,
        changeRevision,
        createTimeMs,
        createdBy,
        growths,
        null,
        0);
  }

  /** Returns the sources after a change that has made a value the topic's own. */
  private @Nullable SettingSources sourcesWithOwn(String name) {
    if (sources == null) {
      return null;
    }
    Set<String> own = new TreeSet<>(sources.getOwnList());
    own.add(name);
    return SettingSources.newBuilder()
        .addAllOwn(own)
        .addAllCluster(sources.getClusterList().stream().filter(one -> !one.equals(name)).toList())
        .build();
  }

  /** Whether a topic with these settings follows a source. */
  public static boolean isMirrored(TopicConfig config) {
    return config.hasMirroredFrom() && !config.getMirroredFrom().getPromoted();
  }

  public boolean isMirrored() {
    return isMirrored(config);
  }

  /**
   * Whether a restore has yet to set the offsets of the topic's groups. Until then, no group may
   * learn that it has none, because it would start elsewhere and skip records.
   */
  public boolean awaitsOffsets() {
    return labels.containsKey(AWAITS_OFFSETS);
  }

  /** Empty if the topic never had a mirror. */
  public MirrorOrigin origin() {
    return config.getMirroredFrom();
  }

  /** A partition that was added after the promotion has no origin. */
  public MirrorOrigin originOf(int partition) {
    MirrorOrigin origin = origin();
    return origin.getPromoted() && createdRevision(partition) > origin.getRevision()
        ? MirrorOrigin.getDefaultInstance()
        : origin;
  }

  /** How often the topic has grown. */
  public int growthCount() {
    return growths.size();
  }

  /** The number of partitions after so many growths, as far as this image knows. */
  public int partitionsAt(int growthCount) {
    return growthCount < growths.size()
        ? growths.get(growthCount).partitionsBefore()
        : partitions.size();
  }

  /** The metadata index at which one of the partitions was created. */
  public long createdRevision(int partition) {
    long created = topicId;
    for (Growth growth : growths) {
      if (partition >= growth.partitionsBefore()) {
        created = growth.revision();
      }
    }
    return created;
  }

  /** Returns the topic without the partitions that were added after a metadata index. */
  public TopicImage grownUntil(long index) {
    int kept = growthCount();
    while (kept > 0 && growths.get(kept - 1).revision() > index) {
      kept--;
    }
    return kept == growthCount()
        ? this
        : new TopicImage(
            name,
            topicId,
            replicationFactor,
            config,
            labels,
            partitions.subList(0, partitionsAt(kept)),
            revision,
            changeRevision,
            createTimeMs,
            createdBy,
            growths.subList(0, kept),
            sources,
            replicationGoal);
  }

  /** Returns the topic with more partitions and a new etag. */
  TopicImage withAdded(List<PartitionImage> added, long index) {
    List<PartitionImage> all = new ArrayList<>(partitions);
    all.addAll(added);
    List<Growth> grown = new ArrayList<>(growths);
    grown.add(new Growth(partitions.size(), index));
    return new TopicImage(
        name,
        topicId,
        replicationFactor,
        config,
        labels,
        all,
        index,
        index,
        createTimeMs,
        createdBy,
        grown,
        sourcesWithOwn(PARTITIONS),
        replicationGoal);
  }

  /**
   * Returns the topic with other replicas. Its etag stays, because a move does not conflict with an
   * edit.
   */
  TopicImage withPartitions(List<PartitionImage> changed, long index) {
    return new TopicImage(
        name,
        topicId,
        replicationFactor,
        config,
        labels,
        changed,
        revision,
        index,
        createTimeMs,
        createdBy,
        growths,
        sources,
        replicationGoal);
  }

  /**
   * Returns the topic with partitions that were restored in place. The new etag refuses an update
   * that would drop the source.
   */
  TopicImage withRestored(List<PartitionImage> all, List<PartitionSource> added, long index) {
    Map<Integer, PartitionSource> byNumber = new TreeMap<>();
    config
        .getRestoredFrom()
        .getPartitionsList()
        .forEach(one -> byNumber.put(one.getPartition(), one));
    added.forEach(one -> byNumber.put(one.getPartition(), one));
    TopicConfig.Builder changed = config.toBuilder();
    changed.getRestoredFromBuilder().clearPartitions().addAllPartitions(byNumber.values());
    return new TopicImage(
        name,
        topicId,
        replicationFactor,
        changed.build(),
        labels,
        all,
        index,
        index,
        createTimeMs,
        createdBy,
        growths,
        sources,
        replicationGoal);
  }

  /**
   * Returns the topic with a replication factor of its own, which ends its goal, and a new etag.
   */
  TopicImage withReplicationFactor(int chosen, long index) {
    return withReplication(chosen, 0, sourcesWithOwn(REPLICATION_FACTOR), index);
  }

  /** Returns the topic with a factor that is still a default, and a new etag. */
  TopicImage withReplicationGoal(int factor, int goal, long index) {
    return withReplication(factor, goal > factor ? goal : 0, sources, index);
  }

  private TopicImage withReplication(
      int factor, int goal, @Nullable SettingSources changedSources, long index) {
    return new TopicImage(
        name,
        topicId,
        factor,
        config,
        labels,
        partitions,
        index,
        index,
        createTimeMs,
        createdBy,
        growths,
        changedSources,
        goal);
  }
}
