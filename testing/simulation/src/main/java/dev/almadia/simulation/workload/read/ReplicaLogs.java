// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.read;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.almadia.broker.metadata.core.PartitionImage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.partition.core.record.StoredBatches;
import dev.almadia.broker.partition.core.segment.SegmentList;
import dev.almadia.broker.server.RunningBroker;
import dev.almadia.broker.transport.core.ByteSlice;
import dev.almadia.codec.CodecException;
import dev.almadia.history.ReplicaLog;
import dev.almadia.history.Seen;
import dev.almadia.history.Value;
import dev.almadia.internal.v1.DecisionPart;
import dev.almadia.internal.v1.Segment;
import dev.almadia.internal.v1.StagedRange;
import dev.almadia.raft.core.Entry;
import dev.almadia.raft.core.EntryKind;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.simulation.check.RecordLedger;
import dev.almadia.simulation.cluster.SimBroker;
import dev.almadia.simulation.cluster.SimCluster;
import dev.almadia.simulation.disk.SimSegments;
import dev.almadia.simulation.disk.StoredGroup;
import dev.almadia.simulation.workload.ClientWorld;
import dev.almadia.simulation.workload.KnownTopic;
import dev.almadia.simulation.workload.Records;
import dev.almadia.v1.Record;
import dev.almadia.v1.RecordSet;
import java.util.ArrayList;
import java.util.List;

/** Reads the committed part of each replica directly from the disks, bypassing broker code. */
public final class ReplicaLogs {
  private static final int NOBODY = 0;

  private final ClientWorld world;
  private final SimCluster cluster;

  public ReplicaLogs(ClientWorld world, SimCluster cluster) {
    this.world = world;
    this.cluster = cluster;
  }

  /** Notes the logs of all replicas of these topics on these brokers. */
  public void note(List<KnownTopic> topics, List<Integer> brokers) {
    for (KnownTopic topic : topics) {
      TopicImage image = cluster.image().topic(topic.name());
      if (image != null && image.topicId() == topic.topicId()) {
        for (PartitionImage partition : image.partitions()) {
          for (int broker : partition.replicas()) {
            if (brokers.contains(broker)) {
              note(topic, partition, cluster.broker(broker));
            }
          }
        }
      }
    }
  }

  private void note(KnownTopic topic, PartitionImage partition, SimBroker broker) {
    world
        .recorder()
        .begin(
            NOBODY,
            NOBODY,
            call -> ReplicaLog.begun(call, topic.partition(partition.partition()), broker.id()))
        .complete(log -> log.answered(records(partition.raftGroupId(), broker)));
  }

  private List<Seen> records(long groupId, SimBroker broker) {
    List<Seen> records = new ArrayList<>();
    StoredGroup stored = broker.disk().find(groupId);
    long committed = cluster.world().invariants().committed(groupId);
    long last = stored == null ? 0 : Math.min(stored.lastIndex(), committed);
    for (long index = stored == null ? 1 : stored.firstIndex();
        index <= last && stored != null;
        index++) {
      Entry entry = stored.entry(index);
      if (entry.kind() == EntryKind.DATA) {
        addEntry(records, StoredBatches.read(entry.payload()), stored);
      }
    }
    // Trimmed releases stay in the log for a while, without their staged entries.
    RunningBroker running = broker.running();
    GroupView view = running == null ? null : running.node().view(groupId);
    if (running != null && view != null) {
      addSegments(records, running.partitions().get(groupId).segments().list(), groupId, broker);
    }
    records.removeIf(record -> view != null && record.offset() < view.logStartOffset());
    return records;
  }

  /** Segments stand in for the log before their end, as far back as this disk has them all. */
  private static void addSegments(
      List<Seen> records, SegmentList list, long groupId, SimBroker broker) {
    records.removeIf(record -> record.offset() < list.endOffset());
    SimSegments files = broker.disk().segments();
    for (int number = list.segments().size() - 1;
        number >= 0 && files.hasIntact(groupId, list.segments().get(number));
        number--) {
      Segment segment = list.segments().get(number);
      records.addAll(
          0,
          RecordLedger.recordsOf(
                  segment, (at, length) -> files.read(groupId, segment.getName(), at, length))
              .stream()
              .map(one -> Records.seen(one.record(), one.offset(), one.appendTimeMs()))
              .toList());
    }
  }

  /** Follows a release to its staged entries. Those of a trimmed release may be gone. */
  private static void addEntry(List<Seen> records, StoredBatches.Stored batch, StoredGroup stored) {
    if (!batch.transaction().isRelease()) {
      add(records, batch);
      return;
    }
    long offset = batch.firstOffset();
    for (DecisionPart part : batch.transaction().release().getPartsList()) {
      for (StagedRange range : part.getRangesList()) {
        List<Seen> staged = new ArrayList<>();
        if (stored.holds(range.getIndex())) {
          add(staged, StoredBatches.read(stored.entry(range.getIndex()).payload()));
        }
        for (int i = 0;
            i < Math.min(range.getRecordCount(), staged.size() - range.getFirstRecord());
            i++) {
          records.add(new Seen(offset + i, staged.get(range.getFirstRecord() + i).value()));
        }
        offset += range.getRecordCount();
      }
    }
  }

  private static void add(List<Seen> records, StoredBatches.Stored batch) {
    long offset = batch.firstOffset();
    try {
      ByteSlice bytes = batch.plain().records();
      RecordSet set =
          RecordSet.parseFrom(ByteString.copyFrom(bytes.array(), bytes.offset(), bytes.length()));
      for (Record record : set.getRecordsList()) {
        records.add(Records.seen(record, offset++, batch.appendTimeMs()));
      }
    } catch (InvalidProtocolBufferException | CodecException e) {
      records.add(new Seen(offset, Value.DAMAGED));
    }
  }
}
