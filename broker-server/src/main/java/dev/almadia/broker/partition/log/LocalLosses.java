// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.log;

import com.google.protobuf.ByteString;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.partition.core.loss.LossMessages;
import dev.almadia.broker.partition.core.producer.PartitionMachine;
import dev.almadia.broker.partition.core.record.StoredBatches;
import dev.almadia.broker.partition.core.repair.EntryCopies;
import dev.almadia.broker.partition.core.segment.SegmentList;
import dev.almadia.broker.partition.core.segment.Stamp;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.internal.v1.EntryEvidence;
import dev.almadia.internal.v1.FindDamageResponse;
import dev.almadia.internal.v1.InspectEntriesRequest;
import dev.almadia.internal.v1.ReplaceEntriesRequest;
import dev.almadia.internal.v1.ReplaceEntriesResponse;
import dev.almadia.internal.v1.ReplicaEvidence;
import dev.almadia.raft.core.Entry;
import dev.almadia.raft.core.EntryHeader;
import dev.almadia.raft.core.NewerVersionException;
import dev.almadia.raft.core.config.GroupConfigCodec;
import dev.almadia.raft.core.log.Checkpoint;
import dev.almadia.raft.core.log.StandIn;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.raft.shard.ReplicaMemory;
import dev.almadia.raft.store.Damage;
import dev.almadia.raft.store.LogStore;
import dev.almadia.raft.store.Probe;
import dev.almadia.raft.store.Repair;
import dev.almadia.raft.store.StoreException;
import dev.almadia.v1.ErrorReason;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds, inspects and replaces the unreadable entries of local replicas, whether they run or not.
 * Any thread; reads run on the read pool.
 */
public final class LocalLosses {
  private static final Logger LOG = LoggerFactory.getLogger(LocalLosses.class);

  /** The search for more damage ends after so many intact bytes. */
  private static final long SEARCH_BYTES = 64 << 20;

  /** More would make the answer too large. */
  private static final int CAUSES_MAX = 1_000;

  private final BrokerContext context;
  private final LogStore store;
  private final LocalSegments segments;
  private final LocalPartitions partitions;

  /** The Raft groups with a write under way. A second one could store other stand-ins. */
  private final Set<Long> writing = ConcurrentHashMap.newKeySet();

  public LocalLosses(LocalPartitions partitions) {
    this.context = partitions.broker;
    this.store = partitions.parts.store();
    this.segments = partitions.segments();
    this.partitions = partitions;
  }

  /** Searches from the start of the log, and from each range that is known to be damaged. */
  public CompletableFuture<FindDamageResponse> find(long raftGroupId) {
    return reading(() ->
        FindDamageResponse.newBuilder()
            .addAllIndexes(search(raftGroupId))
            .setHasSegments(!segments.shelf(raftGroupId).names().isEmpty())
            .build());
  }

  private List<Long> search(long raftGroupId) {
    GroupView view = context.raft().view(raftGroupId);
    long lastIndex = view == null ? Long.MAX_VALUE - 1 : view.durableIndex();
    long firstIndex = view == null ? 1 : view.firstIndex();
    List<Damage> known = new ArrayList<>(context.raft().damage(raftGroupId));
    known.add(0, new Damage(raftGroupId, firstIndex, firstIndex, ""));
    List<Long> found = new ArrayList<>();
    long next = firstIndex;
    for (Damage range : known) {
      next = Math.max(next, range.fromIndex());
      boolean goesOn = next <= range.toIndex();
      while (goesOn && next <= lastIndex && found.size() < LossMessages.ENTRIES_MAX) {
        Probe probe = store.probe(raftGroupId, next, lastIndex, SEARCH_BYTES);
        for (Damage damage : probe.damage()) {
          LongStream.rangeClosed(damage.fromIndex(), damage.toIndex())
              .limit(LossMessages.ENTRIES_MAX - found.size())
              .forEach(found::add);
        }
        next = probe.nextIndex();
        goesOn = next <= range.toIndex() || !probe.damage().isEmpty();
      }
    }
    return found;
  }

  /** Reads these entries and their neighbours, and adds the replica's state. */
  public CompletableFuture<ReplicaEvidence> inspect(InspectEntriesRequest request) {
    long raftGroupId = request.getGroupId();
    // The state comes last, so that it includes an entry that was applied during the reads.
    return reading(() -> readAround(raftGroupId, request.getIndexesList()))
        .thenCompose(entries ->
            context
                .raft()
                .memory(raftGroupId, request.getIndexesList())
                .thenCompose(
                    memory -> reading(() -> evidence(raftGroupId, entries, memory.orElse(null)))));
  }

  private List<EntryEvidence> readAround(long raftGroupId, List<Long> indexes) {
    NavigableSet<Long> wanted = new TreeSet<>();
    indexes.forEach(index -> wanted.addAll(List.of(Math.max(1, index - 1), index, index + 1)));
    List<EntryEvidence> entries = new ArrayList<>();
    int causes = 0;
    for (long index : wanted) {
      EntryEvidence entry = read(raftGroupId, index);
      // Only the next readable header tells where the offsets of a run without headers end.
      while (entry != null && !entry.hasHeader() && !wanted.contains(entry.getIndex() + 1)) {
        entry = read(raftGroupId, entry.getIndex() + 1);
      }
      if (entry != null) {
        entries.add(
            entry.getReadable() || causes++ < CAUSES_MAX
                ? entry
                : entry.toBuilder().clearCause().build());
      }
    }
    return entries;
  }

  /** Null if the log does not have the entry. */
  private @Nullable EntryEvidence read(long raftGroupId, long index) {
    EntryEvidence.Builder found = EntryEvidence.newBuilder().setIndex(index);
    EntryHeader header;
    try {
      List<Entry> cached = context.raft().cached(raftGroupId, index, 1);
      Entry entry = (cached.isEmpty() ? store.read(raftGroupId, index, index, 1) : cached).get(0);
      header = entry.header();
      found.setReadable(true).setFirstOffset(firstOffsetOf(entry));
    } catch (StoreException e) {
      if (!isDamage(e)) {
        return null;
      }
      context.raft().report(raftGroupId, e);
      if (store.awaitsMending(e)) {
        throw new BrokerException(
            LossMessages.notMended(context.brokerId(), String.valueOf(e.getMessage())));
      }
      GroupView view = context.raft().view(raftGroupId);
      // A running replica has its uncommitted entries in memory.
      found.setReadable(view != null && index > view.commitIndex());
      found.setCause("broker " + context.brokerId() + ": " + e.getMessage());
      header = headerOf(raftGroupId, index);
    }
    if (header != null) {
      found.setTerm(header.term()).setHeader(EntryCopies.encode(header));
    }
    return found.build();
  }

  /** The offset at which the records of an entry begin. */
  public static long firstOffsetOf(Entry entry) {
    return switch (entry.kind()) {
      case DATA -> StoredBatches.read(entry.payload()).firstOffset();
      case LOST -> StandIn.of(entry).firstOffset();
      case NOOP, CONFIG, LOG_START, CONTROL, STAGED -> entry.nextOffset();
    };
  }

  /** False if there is no such entry to read. A failure that proves nothing is thrown again. */
  private static boolean isDamage(StoreException failure) {
    return switch (failure.reason()) {
      case CORRUPT, IO -> failure.index() != 0;
      case NOT_FOUND -> false;
      case INACCESSIBLE, NEWER_VERSION, WRONG_DIRECTORY, LOCKED -> throw failure;
    };
  }

  private @Nullable EntryHeader headerOf(long raftGroupId, long index) {
    try {
      return store.header(raftGroupId, index);
    } catch (StoreException e) {
      if (e.reason() == StoreException.Reason.INACCESSIBLE) {
        throw e;
      }
      return null;
    }
  }

  private ReplicaEvidence evidence(
      long raftGroupId, List<EntryEvidence> entries, @Nullable ReplicaMemory memory) {
    ReplicaEvidence.Builder evidence =
        ReplicaEvidence.newBuilder()
            .setReplicaId(context.raft().replicaId(raftGroupId))
            .addAllEntries(entries);
    GroupView view = context.raft().view(raftGroupId);
    if (view != null && memory != null) {
      evidence
          .setStartIndex(memory.startIndex())
          .setStartOffset(memory.startOffset())
          .setCommitIndex(view.commitIndex())
          .setHighWatermark(view.highWatermark())
          .setConfig(ByteString.copyFrom(GroupConfigCodec.encode(view.config())))
          .setConfigIndex(view.configIndex())
          .setHeld(context.raft().isHeld(raftGroupId));
      for (EntryEvidence.Builder entry : evidence.getEntriesBuilderList()) {
        entry.setTerm(memory.terms().getOrDefault(entry.getIndex(), entry.getTerm()));
      }
    }
    Checkpoint state = memory == null ? store.checkpoint(raftGroupId).orElse(null) : memory.state();
    byte[] bytes = state == null ? new byte[0] : state.state();
    if (state != null) {
      evidence.setStateIndex(state.index()).setStateTerm(state.id().term());
    }
    if (bytes.length <= LossMessages.STATE_BYTES_MAX) {
      evidence.setState(ByteString.copyFrom(bytes));
    }
    return evidence
        .setSegmentsChanged(
            !MetadataImage.isCoordinator(raftGroupId) && filesDiffer(raftGroupId, bytes))
        .build();
  }

  private boolean filesDiffer(long raftGroupId, byte[] state) {
    PartitionMachine machine = new PartitionMachine(view -> {}, () -> false);
    machine.restore(state);
    SegmentList list = machine.segments().list();
    SegmentShelf shelf = segments.shelf(raftGroupId);
    return list.segments().stream().anyMatch(one -> !one.getUploaded() && !shelf.has(one.getName()))
        || shelf.names().stream()
            .map(Stamp::of)
            .anyMatch(stamp -> stamp != null && stamp.version() >= list.version());
  }

  /** Writes entries in one round, unless one of those that they replace can be read again. */
  public CompletableFuture<ReplaceEntriesResponse> replace(ReplaceEntriesRequest request) {
    long raftGroupId = request.getGroupId();
    List<Entry> entries =
        request.getEntriesList().stream()
            .flatMap(copy -> Stream.ofNullable(EntryCopies.decode(raftGroupId, copy)))
            .toList();
    if (entries.isEmpty() || entries.size() < request.getEntriesCount()) {
      return Async.refused(
          Errors.invalid("entries", "", "must be intact entries of the Raft group"));
    }
    if (!writing.add(raftGroupId)) {
      return Async.refused(LossMessages.planChanged());
    }
    return reading(() -> unwritten(raftGroupId, entries))
        .thenCompose(left ->
            context
                .raft()
                .repair(new Repair(raftGroupId, context.raft().replicaId(raftGroupId), left)))
        .whenComplete(
            (synced, thrown) -> partitions.get(raftGroupId).segments().openBlocks().doubt())
        .thenCompose(synced -> reading(() -> readBack(raftGroupId, entries)))
        .whenComplete((done, thrown) -> writing.remove(raftGroupId));
  }

  /** The repair of this replica may have copied some of them from another one already. */
  private List<Entry> unwritten(long raftGroupId, List<Entry> entries) {
    List<Entry> left = new ArrayList<>();
    for (Entry entry : entries) {
      EntryEvidence stored = read(raftGroupId, entry.index());
      if (stored != null && !stored.getReadable()) {
        left.add(entry);
      } else if (stored != null && !stored.getHeader().equals(EntryCopies.encode(entry.header()))) {
        throw new BrokerException(LossMessages.planChanged());
      }
    }
    return left;
  }

  private ReplaceEntriesResponse readBack(long raftGroupId, List<Entry> entries) {
    List<Entry> left = unwritten(raftGroupId, entries);
    if (!left.isEmpty()) {
      throw failed("entry " + left.get(0).index() + " is still unreadable after its write");
    }
    LOG.warn(
        "Raft group {}: an operator has given up {} unreadable entries between index {} and {}",
        raftGroupId,
        entries.size(),
        entries.get(0).index(),
        entries.get(entries.size() - 1).index());
    return ReplaceEntriesResponse.getDefaultInstance();
  }

  private <T> CompletableFuture<T> reading(Supplier<T> work) {
    return context
        .readPool()
        .supply(() -> {
          try {
            return work.get();
          } catch (StoreException e) {
            throw e.reason() == StoreException.Reason.INACCESSIBLE
                ? StoreFailures.inaccessible(e, context.brokerId())
                : failed(String.valueOf(e.getMessage()));
          } catch (NewerVersionException e) {
            throw failed("a newer version wrote " + e.found());
          }
        });
  }

  private BrokerException failed(String why) {
    return new BrokerException(
        BrokerError.of(
            ErrorReason.ERROR_REASON_DATA_CORRUPTION,
            "Broker "
                + context.brokerId()
                + " cannot use its replica: "
                + why
                + "; see 'almadia cluster health', and try again",
            "broker_id",
            context.brokerId()));
  }
}
