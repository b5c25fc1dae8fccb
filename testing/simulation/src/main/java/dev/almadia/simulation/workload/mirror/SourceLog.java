// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.mirror;

import com.google.common.collect.Iterables;
import com.google.common.collect.Lists;
import com.google.protobuf.ByteString;
import dev.almadia.broker.partition.core.mirror.Fetched;
import dev.almadia.broker.partition.core.mirror.SourceRange;
import dev.almadia.broker.transport.core.ByteSlice;
import dev.almadia.codec.kafka.KafkaBatch;
import dev.almadia.codec.kafka.KafkaBatchWriter;
import dev.almadia.codec.kafka.KafkaCompression;
import dev.almadia.simulation.check.RecordLedger;
import dev.almadia.simulation.kernel.SimRandom;
import dev.almadia.v1.Record;
import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** One partition of the source, as Kafka keeps and serves it. */
final class SourceLog {
  private static final int KEYS = 6;
  private static final long FILLER_TIME_MS = 1;

  /** Inherited records get producers of their own, from this id on. */
  private static final long INHERITED_PRODUCER_ID = 100;

  /** A transaction; its marker's offset is -1 while it is open. */
  static final class Transaction {
    final long producerId;
    final long firstOffset;
    long markerOffset = -1;
    boolean isAborted;

    Transaction(long producerId, long firstOffset) {
      this.producerId = producerId;
      this.firstOffset = firstOffset;
    }
  }

  /** A record or marker that was ever written. Its predecessors are its history. */
  static final class Item {
    final long offset;
    final Record record;
    final @Nullable Transaction transaction;
    final @Nullable Item previous;
    long writtenMs;
    boolean isCompacted;

    Item(long offset, Record record, @Nullable Transaction transaction, @Nullable Item previous) {
      this.offset = offset;
      this.record = record;
      this.transaction = transaction;
      this.previous = previous;
    }

    boolean isMarker() {
      return transaction != null && transaction.markerOffset == offset;
    }

    boolean isAborted() {
      return transaction != null && transaction.isAborted && !isMarker();
    }
  }

  private final SimRandom random;
  private final SourceClock clock;

  /** The items of each batch, by the offset after it. */
  private final NavigableMap<Long, List<Item>> batches = new TreeMap<>();

  private final Map<Long, Item> byTime = new HashMap<>();
  private final Map<Long, Transaction> open = new TreeMap<>();
  private final List<Transaction> aborted = new ArrayList<>();

  /** The ends at which no transaction was open. */
  private final NavigableSet<Long> quietEnds = new TreeSet<>();

  private @Nullable Item last;
  long start;
  int epoch;
  boolean wasTruncated;

  /** It never had the records before this offset. */
  long firstStart;

  /** The offsets that forced promotions on either side have left unused. */
  final BitSet skipped = new BitSet();

  SourceLog(SimRandom random, SourceClock clock) {
    this.random = random;
    this.clock = clock;
  }

  /** Whether a record is the marker that ends a gap. */
  static boolean isFiller(Record record) {
    return record.getTimestampMs() == FILLER_TIME_MS;
  }

  /** Begins as a standby's copy of a part of the simulated cluster's log. */
  void inherit(RecordLedger records, long fromOffset, long toOffset) {
    start = fromOffset;
    firstStart = fromOffset;
    for (long offset = fromOffset; offset < toOffset; offset++) {
      if (records.isRemoved(offset)) {
        continue;
      }
      Record record = records.at(offset).record();
      RecordLedger.Fate fate = records.fateOf(offset);
      Transaction transaction = null;
      if (fate != RecordLedger.Fate.COMMITTED) {
        transaction =
            new Transaction(isFiller(record) ? -1 : INHERITED_PRODUCER_ID + offset, offset);
        boolean isMarker = fate == RecordLedger.Fate.MARKER;
        transaction.markerOffset = isMarker ? offset : Long.MAX_VALUE;
        transaction.isAborted = !isMarker || record.getKey().byteAt(3) == 0;
        if (!isMarker) {
          aborted.add(transaction);
        }
      }
      place(offset, List.of(record), transaction);
    }
  }

  /** Leaves offsets unused, as a forced promotion does. */
  void skip(int offsets) {
    long offset = end() + offsets - 1;
    skipped.set((int) end(), (int) offset + 1);
    Transaction filler = new Transaction(-1, offset);
    filler.markerOffset = offset;
    place(offset, List.of(Record.newBuilder().setTimestampMs(FILLER_TIME_MS).build()), filler);
  }

  /** Its present history, with what is trimmed or compacted. */
  Stream<Item> newestFirst() {
    return batches.descendingMap().values().stream()
        .flatMap(items -> Lists.reverse(items).stream());
  }

  long end() {
    return last == null ? firstStart : last.offset + 1;
  }

  SourceRange range() {
    return new SourceRange(
        start,
        open.values().stream().mapToLong(one -> one.firstOffset).reduce(end(), Math::min),
        end());
  }

  @Nullable Item itemOf(Record copied) {
    return byTime.get(copied.getTimestampMs());
  }

  /** Writes a batch, which may begin or continue a transaction, or ends one. */
  void write() {
    long producerId = random.between(1, 2);
    if (open.containsKey(producerId) && random.chance(0.5)) {
      decide(producerId);
      return;
    }
    Transaction transaction =
        random.chance(0.3)
            ? open.computeIfAbsent(producerId, id -> new Transaction(id, end()))
            : null;
    List<Record.Builder> records = new ArrayList<>();
    for (int count = random.between(1, 5); count > 0; count--) {
      Record.Builder record =
          Record.newBuilder()
              .setKey(
                  ByteString.copyFromUtf8(
                      "key-" + random.below(random.chance(0.2) ? 1_000 : KEYS)));
      records.add(
          random.chance(0.1)
              ? record
              : record.setValue(ByteString.copyFromUtf8("value-" + random.nextLong())));
    }
    append(records, transaction);
  }

  void writeLarge(int valueBytes) {
    append(
        List.of(
            Record.newBuilder()
                .setKey(ByteString.copyFromUtf8("large"))
                .setValue(ByteString.copyFrom(new byte[valueBytes]))),
        null);
  }

  /** Writes tombstones for some of its keys. */
  void deleteKeys() {
    newestFirst()
        .filter(item -> !item.isMarker() && random.chance(0.1))
        .map(item -> item.record.getKey())
        .distinct()
        .toList()
        .forEach(key -> append(List.of(Record.newBuilder().setKey(key)), null));
  }

  void decideAll() {
    List.copyOf(open.keySet()).forEach(this::decide);
  }

  private void decide(long producerId) {
    Transaction transaction = Objects.requireNonNull(open.remove(producerId));
    transaction.markerOffset = end();
    transaction.isAborted = random.chance(0.4);
    if (transaction.isAborted) {
      aborted.add(transaction);
    }
    append(List.of(Record.newBuilder()), transaction);
  }

  private void append(List<Record.Builder> records, @Nullable Transaction transaction) {
    place(
        end(),
        records.stream().map(one -> one.setTimestampMs(clock.nextTimestampMs()).build()).toList(),
        transaction);
  }

  private void place(long firstOffset, List<Record> records, @Nullable Transaction transaction) {
    List<Item> items = new ArrayList<>();
    for (Record record : records) {
      Item item = new Item(firstOffset + items.size(), record, transaction, last);
      item.writtenMs = clock.nowMs();
      last = item;
      byTime.put(record.getTimestampMs(), item);
      items.add(item);
    }
    batches.put(end(), items);
    if (open.isEmpty()) {
      quietEnds.add(end());
    }
  }

  /** A trim after a truncation could hide it, which is a stated limit of mirrors. */
  void trim() {
    long stableEnd = range().stableEnd();
    if (!wasTruncated) {
      start = random.chance(0.2) ? stableEnd : random.between(start, stableEnd);
    }
  }

  /** Removes superseded and aborted records, and commit markers. The last decided item stays. */
  void compact() {
    long stableEnd = range().stableEnd();
    Set<ByteString> newer = new HashSet<>();
    for (Item item = last; item != null; item = item.previous) {
      if (item.offset < stableEnd - 1) {
        item.isCompacted |=
            item.isMarker()
                ? !Objects.requireNonNull(item.transaction).isAborted
                : item.isAborted() || !newer.add(item.record.getKey());
      }
    }
  }

  /** Compacts, and also removes the tombstones of at least this age. */
  void removeTombstones(long ageMs) {
    compact();
    long lastOffset = range().stableEnd() - 1;
    newestFirst()
        .filter(item -> item.offset < lastOffset && !item.isMarker() && !item.record.hasValue())
        .filter(item -> clock.nowMs() - item.writtenMs >= ageMs)
        .forEach(item -> item.isCompacted = true);
  }

  /** An unclean election loses the newest batches. */
  void truncate() {
    Long cut = quietEnds.floor(end() - random.between(1, 15));
    if (cut == null || cut <= start) {
      return;
    }
    batches.tailMap(cut, false).clear();
    quietEnds.tailSet(cut, false).clear();
    aborted.removeIf(one -> one.firstOffset >= cut);
    open.clear();
    last = Iterables.getLast(Objects.requireNonNull(batches.get(cut)));
    wasTruncated = true;
    epoch++;
  }

  /** Serves some batches, and sometimes the beginning of the next one. */
  Fetched fetch(long offset, String session) {
    SourceRange range = range();
    if (offset < start || offset > end()) {
      return new Fetched.OutOfRange(range);
    }
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    int left = random.between(1, 30);
    for (List<Item> items :
        batches.subMap(offset, false, Math.max(offset, range.stableEnd()), true).values()) {
      KafkaBatch batch = encode(items);
      if (batch != null) {
        out.write(
            batch.array(),
            batch.arrayOffset(),
            left > 0 ? batch.sizeBytes() : random.below(batch.sizeBytes()));
        if (left-- == 0) {
          break;
        }
      }
    }
    return new Fetched.Records(
        range,
        ByteSlice.of(out.toByteArray()),
        aborted.stream()
            .filter(one -> one.markerOffset >= offset)
            .map(one -> new Fetched.Aborted(one.producerId, one.firstOffset))
            .toList(),
        session);
  }

  /** As Kafka's cleaner does, it leaves a thinned batch its first and last offset. */
  private static @Nullable KafkaBatch encode(List<Item> items) {
    List<Item> kept = items.stream().filter(item -> !item.isCompacted).toList();
    if (kept.isEmpty()) {
      return null;
    }
    Item first = items.get(0);
    Transaction transaction = first.transaction;
    long timeMs = first.record.getTimestampMs();
    KafkaBatch batch;
    if (transaction != null && first.isMarker()) {
      // An inherited marker keeps its value: a version, and the coordinator's epoch.
      int coordinatorEpoch =
          first.record.hasValue()
              ? first.record.getValue().substring(Short.BYTES).asReadOnlyByteBuffer().getInt()
              : 0;
      batch =
          KafkaBatchWriter.marker(
              transaction.producerId, 0, !transaction.isAborted, coordinatorEpoch, timeMs);
    } else {
      KafkaBatchWriter writer = new KafkaBatchWriter(timeMs, Long.MAX_VALUE);
      writer.setOffsetDeltas(number -> (int) (kept.get(number).offset - first.offset));
      kept.forEach(item -> writer.maybeAdd(item.record));
      batch =
          transaction == null
              ? writer.finish()
              : writer.finish(KafkaCompression.NONE, transaction.producerId, 0, 0);
      if (transaction != null) {
        batch.setTransactional();
      }
    }
    batch.place(first.offset, Integer.MAX_VALUE, timeMs);
    batch.endAt(first.offset + items.size() - 1);
    return batch;
  }
}
