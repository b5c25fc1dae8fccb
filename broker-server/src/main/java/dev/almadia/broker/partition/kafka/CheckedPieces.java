// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.kafka;

import com.sun.management.OperatingSystemMXBean;
import dev.almadia.broker.partition.log.PooledBuffers;
import dev.almadia.broker.partition.log.Scan;
import dev.almadia.internal.v1.KafkaFileRange;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.BiPredicate;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Remembers where the Kafka batches lie that a fetch has just read and checked. The next consumer
 * of the same records gets them with sendfile, without a copy. Any thread.
 *
 * <p>The bytes are not checked again, so they must still be those in the page cache. Each use asks
 * the kernel. If a page has left, all earlier checks of its file are void, because the next read
 * brings back its neighbours too. Other readers can bring a page back unnoticed. So a piece is also
 * forgotten after half a minute, or when the broker has checked an eighth of the machine's memory
 * since.
 */
final class CheckedPieces {
  static final long AGE_NANOS_MAX = TimeUnit.SECONDS.toNanos(30);

  /** A system call for less costs more than the copy. */
  static final int PIECE_BYTES_MIN = 16 << 10;

  /** Each takes about 200 bytes. */
  private static final int PIECES_MAX = 32_768;

  /**
   * The offsets of a replica mean the same bytes as long as its term and its list of segments stay.
   */
  record Log(long raftGroupId, long term, long listVersion) {}

  /** Consecutive pieces, and the offset after them. */
  record Run(List<KafkaFileRange> ranges, long nextOffset, long records, long bytes) {}

  private record Start(Log log, long offset) {}

  private record Piece(
      PooledBuffers.Place place, long nextOffset, long records, long checkedNanos) {}

  private final LongSupplier nanoTime;
  private final long bytesMax;
  private final BiPredicate<String, List<KafkaFileRange>> isCached;

  // All that follows is guarded by this.
  /** The oldest is first. */
  private final Map<Start, Piece> pieces = new LinkedHashMap<>();

  /** When a file was last found to have lost a page. */
  private final Map<String, Long> evictedNanos = new HashMap<>();

  private long bytes;

  /** The predicate tells whether the page cache has these ranges of a file. */
  CheckedPieces(
      LongSupplier nanoTime, long memoryBytes, BiPredicate<String, List<KafkaFileRange>> isCached) {
    this.isCached = isCached;
    this.nanoTime = nanoTime;
    this.bytesMax = memoryBytes / 8;
  }

  /** The memory of the machine, or of the container. */
  static long memoryBytes() {
    return ManagementFactory.getOperatingSystemMXBean() instanceof OperatingSystemMXBean system
        ? system.getTotalMemorySize()
        : 0;
  }

  synchronized void add(
      Log log, long offset, long nextOffset, long records, PooledBuffers.Place place) {
    Start start = new Start(log, offset);
    Piece replaced = pieces.remove(start);
    pieces.put(start, new Piece(place, nextOffset, records, nanoTime.getAsLong()));
    bytes += place.bytes() - (replaced == null ? 0 : replaced.place().bytes());
    for (Iterator<Piece> oldest = pieces.values().iterator();
        bytes > bytesMax || pieces.size() > PIECES_MAX;
        oldest.remove()) {
      bytes -= oldest.next().place().bytes();
    }
  }

  /** The whole pieces from the start of a range on, as far as they fit; null if there is none. */
  @Nullable Run find(Log log, Scan.Range range) {
    List<KafkaFileRange> ranges = new ArrayList<>();
    long offset = range.offset();
    long records = 0;
    long foundBytes = 0;
    for (Piece piece = get(log, offset); piece != null; piece = get(log, offset)) {
      PooledBuffers.Place place = piece.place();
      boolean fits =
          piece.nextOffset() <= range.endOffset() && foundBytes + place.bytes() <= range.bytesMax();
      Path file = fits ? place.file().lend() : null;
      if (file == null || wasEvictedSince(file.toString(), piece.checkedNanos())) {
        break;
      }
      ranges.add(
          KafkaFileRange.newBuilder()
              .setPath(file.toString())
              .setPosition(place.position())
              .setBytes(place.bytes())
              .build());
      offset = piece.nextOffset();
      records += piece.records();
      foundBytes += place.bytes();
    }
    return ranges.isEmpty() || !areCached(ranges)
        ? null
        : new Run(ranges, offset, records, foundBytes);
  }

  private boolean areCached(List<KafkaFileRange> ranges) {
    boolean areAll = true;
    for (var file :
        ranges.stream().collect(Collectors.groupingBy(KafkaFileRange::getPath)).entrySet()) {
      if (!isCached.test(file.getKey(), file.getValue())) {
        onEvicted(file.getKey());
        areAll = false;
      }
    }
    return areAll;
  }

  private synchronized void onEvicted(String file) {
    long nowNanos = nanoTime.getAsLong();
    evictedNanos.values().removeIf(nanos -> nowNanos - nanos > AGE_NANOS_MAX);
    evictedNanos.put(file, nowNanos);
  }

  private synchronized boolean wasEvictedSince(String file, long checkedNanos) {
    Long nanos = evictedNanos.get(file);
    return nanos != null && nanos - checkedNanos >= 0;
  }

  private synchronized @Nullable Piece get(Log log, long offset) {
    Piece piece = pieces.get(new Start(log, offset));
    return piece == null || nanoTime.getAsLong() - piece.checkedNanos() > AGE_NANOS_MAX
        ? null
        : piece;
  }
}
