// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.segment;

import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Lineage;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.partition.core.segment.SegmentList;
import dev.almadia.broker.partition.core.segment.SegmentSalvage;
import dev.almadia.broker.partition.log.Partition;
import dev.almadia.broker.partition.log.SegmentShelf;
import dev.almadia.broker.transport.core.ByteSlice;
import dev.almadia.internal.v1.Segment;
import dev.almadia.raft.core.config.ReplicaId;
import dev.almadia.raft.store.StoreException;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a {@link SegmentSalvage} for a segment of which no copy is whole. It fails if a reachable
 * replica or the object store does not answer. Thread of the segments only.
 */
final class SegmentMends {
  private static final Logger LOG = LoggerFactory.getLogger(SegmentMends.class);

  private final SegmentWork work;
  private final SegmentBuilds builds;

  SegmentMends(SegmentWork work, SegmentBuilds builds) {
    this.work = work;
    this.builds = builds;
  }

  /** The other brokers with a replica, even one that is leaving. */
  List<Integer> othersOf(Partition partition) {
    MetadataImage.PartitionOfTopic placed =
        work.broker.image().partitionOf(partition.raftGroupId());
    if (placed == null) {
      throw SegmentChanges.outdated();
    }
    return placed.partition().present().stream()
        .map(ReplicaId::broker)
        .distinct()
        .filter(brokerId -> brokerId != work.broker.brokerId())
        .toList();
  }

  /**
   * Puts the listed file together if its batches all exist. Otherwise the damaged file stays, and
   * readers get a stand-in with the batches that do.
   */
  CompletableFuture<Ok> mend(Partition partition, Segment segment) {
    List<Integer> others = othersOf(partition).stream().filter(work.broker::isReachable).toList();
    Copies copies = new Copies(partition, segment, others);
    SegmentShelf shelf = partition.segments().shelf();
    return survey(copies)
        .thenCompose(found -> {
          SegmentSalvage.Result known = shelf.standIn(segment);
          if (found.isOriginal()) {
            return write(copies, segment.getName(), found)
                .thenAccept(made ->
                    LOG.info(
                        "segment {} of Raft group {} is put together from damaged copies",
                        segment.getName(),
                        partition.raftGroupId()));
          }
          if (found.segment().getRecords() <= (known == null ? 0 : known.segment().getRecords())) {
            return CompletableFuture.allOf();
          }
          // The stand-in gets a stamp that no list has, so it is garbage once the shelf forgets
          // it.
          String name =
              SegmentList.EMPTY.newName(0, work.broker.random(Integer.MAX_VALUE), Lineage.NONE);
          return write(copies, name, found)
              .thenAccept(made ->
                  shelf.setStandIn(
                      segment, new SegmentSalvage.Result(made, found.unreadable(), false)));
        })
        .thenApply(done -> Ok.OK);
  }

  /** A segment's own file, its files on other brokers, and its object if it has one. */
  record Copies(Partition partition, Segment segment, List<Integer> others) {}

  /** Finds out what can be read, and writes nothing. */
  CompletableFuture<SegmentSalvage.Result> survey(Copies copies) {
    return salvage(copies, "", bytes -> {});
  }

  /** Writes the file of a survey. It fails if the copies give other bytes this time. */
  CompletableFuture<Segment> write(Copies copies, String name, SegmentSalvage.Result surveyed) {
    return builds.write(
        copies.partition,
        name,
        file ->
            salvage(copies, name, file)
                .thenApply(made -> {
                  if (made.segment().getCrc32C() != surveyed.segment().getCrc32C()) {
                    throw new StoreException(
                        StoreException.Reason.IO,
                        "the copies of segment "
                            + copies.segment.getName()
                            + " read differently each time");
                  }
                  return made.segment();
                }));
  }

  private CompletableFuture<SegmentSalvage.Result> salvage(
      Copies copies, String name, Consumer<ByteSlice> file) {
    long raftGroupId = copies.partition.raftGroupId();
    List<DamagedCopy> sources = new ArrayList<>();
    sources.add(DamagedCopy.onBroker(work, raftGroupId, copies.segment, work.broker.brokerId()));
    copies.others.forEach(
        brokerId -> sources.add(DamagedCopy.onBroker(work, raftGroupId, copies.segment, brokerId)));
    if (copies.segment.getUploaded()) {
      sources.add(DamagedCopy.inStore(work, raftGroupId, copies.segment));
    }
    SegmentSalvage salvage = new SegmentSalvage(copies.segment, work.limits.blockBytes(), file);
    return work.repeat(() -> step(salvage, sources.iterator()))
        .thenApply(ok -> salvage.finish(name));
  }

  /** Reads one part, from as few copies as it needs. Says whether another part follows. */
  private CompletableFuture<Boolean> step(SegmentSalvage salvage, Iterator<DamagedCopy> left) {
    SegmentSalvage.Part part = Objects.requireNonNull(salvage.wanted());
    List<byte[]> versions = new ArrayList<>();
    return work.repeat(() ->
            left.next()
                .addTo(versions, part)
                .thenApply(added -> left.hasNext() && versions.stream().noneMatch(part::isIntact)))
        .thenCompose(ok -> {
          salvage.take(versions);
          return work.steps.spend((long) part.length() * versions.size());
        })
        .thenApply(ok -> salvage.wanted() != null);
  }
}
