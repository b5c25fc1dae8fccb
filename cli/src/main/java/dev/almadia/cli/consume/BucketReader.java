// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.consume;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.metadata.core.topics.TopicTiering;
import dev.almadia.broker.partition.core.record.KafkaBatches;
import dev.almadia.broker.partition.core.record.StoredBatches;
import dev.almadia.broker.partition.core.segment.ObjectKeys;
import dev.almadia.broker.partition.core.segment.SegmentIndex;
import dev.almadia.broker.partition.core.segment.SegmentReader;
import dev.almadia.broker.partition.core.segment.TieringRules;
import dev.almadia.broker.partition.tier.Backups;
import dev.almadia.broker.transport.grpc.ByteSlices;
import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.Errors;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.client.ReadRecord;
import dev.almadia.codec.CodecException;
import dev.almadia.internal.v1.CatalogTopic;
import dev.almadia.internal.v1.Segment;
import dev.almadia.raft.store.StoreException;
import dev.almadia.storage.objects.ObjectStore;
import dev.almadia.storage.objects.ObjectStoreException;
import dev.almadia.storage.objects.StoreAddress;
import dev.almadia.v1.Filter;
import dev.almadia.v1.Position;
import dev.almadia.v1.Record;
import dev.almadia.v1.RecordSet;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import picocli.CommandLine.Mixin;

/** Reads a topic's uploaded records from the object store, without a broker. */
final class BucketReader {
  private static final long READ_BYTES = 8 << 20;

  @Mixin StoreOptions options = new StoreOptions();

  /** Reads the partitions one after the other; all if none is named. */
  void run(
      String source, OffsetRange range, List<Integer> partitions, Filter filter, RecordSink sink) {
    StoreAddress address = options.address();
    try (ObjectStore store = address.open()) {
      int slash = source.indexOf('/');
      String clusterId = slash < 0 ? onlyCluster(store) : source.substring(0, slash);
      CatalogTopic topic =
          Backups.topicOf(
              Backups.catalogOf(store, "cluster", clusterId), "topic", source.substring(slash + 1));
      String name = topic.getTopic().getTopic();
      if (!TopicTiering.wasEverOn(topic.getTopic().getConfig())) {
        throw new CliException(
            ExitCode.PRECONDITION,
            "topic '" + name + "' has uploaded nothing; it needs tiering=on");
      }
      if (partitions.stream()
          .anyMatch(number -> number < 0 || number >= topic.getGroupIdsCount())) {
        throw new CliException(
            ExitCode.NOT_FOUND,
            "topic '" + name + "' has partitions 0 to " + (topic.getGroupIdsCount() - 1));
      }
      for (int number = 0;
          number < topic.getGroupIdsCount() && sink.wantsMore() && sink.flush();
          number++) {
        if (partitions.isEmpty() || partitions.contains(number)) {
          new Scan(
                  store,
                  Backups.manifest(store, new ObjectKeys(clusterId), topic.getGroupIds(number), ""),
                  number,
                  range)
              .run(
                  read ->
                      (matches(filter, read.record()) && range.times().contains(read.timestampMs()))
                          ? sink.write(name, read)
                          : sink.wantsMore(),
                  sink::flush);
        }
      }
    } catch (BrokerException e) {
      throw new CliException(ExitCode.NOT_FOUND, Errors.oneLine(e.error().message()));
    } catch (ObjectStoreException e) {
      throw new CliException(
          e.reason() == ObjectStoreException.Reason.UNAVAILABLE
              ? ExitCode.UNAVAILABLE
              : ExitCode.FAILED,
          "cannot read " + address + ": " + StoreOptions.inOptions(e));
    } finally {
      boolean unused = sink.flush();
    }
  }

  private static String onlyCluster(ObjectStore store) {
    List<String> clusters = Backups.clusters(store);
    if (clusters.size() != 1) {
      throw new CliException(
          ExitCode.NOT_FOUND,
          clusters.isEmpty()
              ? "no cluster has a catalog there; check --from-store"
              : "several clusters are there; write CLUSTER_ID/TOPIC with one of "
                  + String.join(", ", clusters));
    }
    return clusters.get(0);
  }

  private static boolean matches(Filter filter, Record record) {
    return record.getKey().startsWith(filter.getKeyPrefix())
        && record.getHeadersList().containsAll(filter.getHeadersList());
  }

  /** The read of one partition. */
  private static final class Scan {
    private final ObjectStore store;
    private final TieringRules.Manifest manifest;
    private final int partition;
    private final long startOffset;
    private final long endOffset;
    private final long toOffset;
    private long offset;

    Scan(ObjectStore store, TieringRules.Manifest manifest, int partition, OffsetRange range) {
      this.store = store;
      this.manifest = manifest;
      this.partition = partition;
      this.startOffset = manifest.list().state().getStartOffset();
      this.endOffset = TieringRules.restoredEnd(manifest.list());
      this.toOffset =
          range.to() == null || range.to().isTime()
              ? endOffset
              : Math.min(endOffset, resolve(range.to()));
      this.offset = resolve(range.from());
    }

    private long resolve(OffsetRange.Point point) {
      Position position = point.position();
      long found =
          position.hasOffset()
              ? position.getOffset()
              : position.hasTailRecords()
                  ? endOffset - position.getTailRecords()
                  : position.hasTimestampMs()
                      ? offsetOfTime(position.getTimestampMs())
                      : position.hasLatest() ? endOffset : startOffset;
      return Math.max(startOffset, found) + point.shift();
    }

    private long offsetOfTime(long timeMs) {
      for (Segment segment : manifest.list().uploadedPart().segments()) {
        long found =
            segment.getHighestTimestampMs() < timeMs
                ? -1
                : read(segment, reader -> reader.offsetOfTime(timeMs, startOffset));
        if (found >= 0) {
          return found;
        }
      }
      return endOffset;
    }

    private <T> T read(Segment segment, Function<SegmentReader, T> reading) {
      String key = manifest.keys().objectOf(manifest.raftGroupId(), segment);
      SegmentReader.Source object = (position, length) -> store.get(key, position, length);
      try {
        return reading.apply(
            new SegmentReader(segment, SegmentIndex.read(segment, object), object));
      } catch (StoreException e) {
        throw ObjectStoreException.damaged(key, String.valueOf(e.getMessage()));
      }
    }

    /** Goes on while both functions return true. */
    void run(Predicate<ReadRecord> take, BooleanSupplier flush) {
      for (Segment segment : manifest.list().uploadedPart().segments()) {
        if (offset < Math.min(toOffset, segment.getEndOffset())
            && !read(segment, reader -> scan(reader, take, flush))) {
          return;
        }
      }
    }

    private boolean scan(SegmentReader reader, Predicate<ReadRecord> take, BooleanSupplier flush) {
      while (reader.hasRecordsFrom(offset)) {
        List<SegmentReader.Batch> batches = reader.read(offset, READ_BYTES);
        for (SegmentReader.Batch batch : batches) {
          if (!batch.isAborted() && !recordsOf(StoredBatches.read(batch.bytes())).allMatch(take)) {
            return false;
          }
          offset = batch.nextOffset();
        }
        if (offset >= toOffset || !flush.getAsBoolean()) {
          return false;
        }
        if (batches.isEmpty()) {
          break;
        }
      }
      return true;
    }

    private Stream<ReadRecord> recordsOf(StoredBatches.Stored batch) {
      try {
        List<Record> records =
            KafkaBatches.isMarker(batch)
                ? List.of()
                : RecordSet.parseFrom(ByteSlices.share(batch.plain().records())).getRecordsList();
        return IntStream.range(0, records.size())
            .mapToObj(
                i ->
                    new ReadRecord(
                        partition, batch.offsetOf(i), batch.appendTimeMs(), records.get(i)))
            .filter(read -> read.offset() >= offset && read.offset() < toOffset);
      } catch (InvalidProtocolBufferException | CodecException e) {
        throw new StoreException(
            StoreException.Reason.CORRUPT,
            "the batch at offset " + batch.firstOffset() + " cannot be decoded");
      }
    }
  }
}
