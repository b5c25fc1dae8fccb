// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.mirror;

import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.PartitionImage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.partition.log.LocalPartitions;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.LeaderDuties;
import dev.almadia.internal.v1.ReportMirrorResponse;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.v1.VerifyMirrorResponse;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The duties of the mirrored partitions that this broker leads, and each mirror's fetcher. Timer
 * thread only.
 */
final class MirrorFetchers implements LeaderDuties.Owner<MirrorDuty>, AutoCloseable {
  private static final long TURN_MS = 200;

  private final BrokerContext broker;
  private final LocalPartitions partitions;
  private final Sources sources;
  private final long heldBytesMax;
  private final LeaderDuties<MirrorDuty> duties;
  final MirrorMeters meters;
  private final Map<Long, MirrorDuty> open = new TreeMap<>();
  private final Map<String, MirrorFetcher> fetchers = new TreeMap<>();

  /** The bytes of the entries that are not committed yet. */
  private long heldBytes;

  /** The metadata whose origins the duties have been shown. */
  private long visitedRevision;

  MirrorFetchers(
      BrokerContext broker, LocalPartitions partitions, Sources sources, long heldBytesMax) {
    this.broker = broker;
    this.partitions = partitions;
    this.sources = sources;
    this.heldBytesMax = heldBytesMax;
    duties = new LeaderDuties<>(broker, broker.timers(), this);
    meters = new MirrorMeters(broker);
  }

  void start() {
    duties.start();
  }

  @Override
  public long intervalMs() {
    return TURN_MS;
  }

  @Override
  public boolean beginTurn() {
    MetadataImage image = broker.image();
    sources.retain(image.mirrors().values());
    fetchers
        .entrySet()
        .removeIf(one -> one.getValue().isUnused() && !image.mirrors().containsKey(one.getKey()));
    if (image.revision() != visitedRevision) {
      // A switch must not wait until a sleeping partition has its turn.
      duties.visitNext(
          image.topics().values().stream()
              .filter(
                  topic -> topic.config().hasMirroredFrom() && topic.revision() > visitedRevision)
              .flatMap(topic -> topic.partitions().stream())
              .map(PartitionImage::raftGroupId)
              .toList());
      visitedRevision = image.revision();
    }
    return true;
  }

  @Override
  public @Nullable MirrorDuty open(GroupView view) {
    MetadataImage.PartitionOfTopic placed = broker.image().partitionOf(view.groupId());
    if (placed == null || !placed.topic().config().hasMirroredFrom()) {
      return null;
    }
    MirrorDuty duty =
        new MirrorDuty(broker, partitions.get(view.groupId()), this, placed, view.term());
    open.put(view.groupId(), duty);
    return duty;
  }

  @Override
  public void endTurn(List<GroupView> visited) {
    fetchers.values().forEach(MirrorFetcher::fetch);
    meters.update(open.values());
  }

  /** Fetches for a duty from now on. */
  void follow(MirrorDuty duty) {
    fetchers
        .computeIfAbsent(
            duty.topic().origin().getMirror(),
            name -> new MirrorFetcher(broker, name, sources, () -> heldBytesMax - heldBytes))
        .add(duty);
  }

  void unfollow(MirrorDuty duty) {
    fetchers.values().forEach(fetcher -> fetcher.remove(duty));
  }

  void closed(MirrorDuty duty) {
    open.remove(duty.raftGroupId);
  }

  void hold(long bytes) {
    heldBytes += bytes;
  }

  void release(long bytes) {
    heldBytes -= bytes;
    fetchers.values().forEach(MirrorFetcher::onCommit);
  }

  void count(TopicImage topic, long records, long bytes) {
    if (records > 0) {
      broker.measurements().traffic().written(topic, records, bytes);
      meters.copied(topic, bytes);
    }
  }

  /** Tells a partition's duty about a page that was compared with the source. */
  void compared(long raftGroupId, long fromOffset, VerifyMirrorResponse page) {
    MirrorDuty duty = open.get(raftGroupId);
    if (duty != null) {
      duty.equalPages.add(fromOffset, page);
    }
  }

  ReportMirrorResponse report(long mirrorId) {
    var response = ReportMirrorResponse.newBuilder();
    for (TopicImage topic : broker.image().topicsOfMirror(mirrorId)) {
      for (PartitionImage partition : topic.partitions()) {
        MirrorDuty duty = duties.find(partition.raftGroupId());
        if (duty != null) {
          response.addPartitions(duty.report());
        }
      }
    }
    return response.build();
  }

  @Override
  public void close() {
    duties.close();
  }
}
