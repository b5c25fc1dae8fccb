// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.log;

import dev.almadia.broker.transport.core.ByteSlice;
import dev.almadia.raft.core.Entry;
import dev.almadia.raft.store.ReadBuffers;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The pooled memory that holds the batches of one scan, or of one forwarded read. Its owner
 * releases it once they are copied to the transport. One thread at a time.
 */
public final class PooledBuffers implements ReadBuffers {
  /** For batches that lie in no pooled memory. */
  public static final PooledBuffers NONE = new PooledBuffers(null);

  /** Small entries share arrays, which grow with the scan up to this size. */
  private static final int SHARED_BYTES_MAX = 128 << 10;

  private final @Nullable ArrayPool pool;
  private final List<byte[]> arrays = new ArrayList<>();
  private ByteBuffer rest = ByteBuffer.allocate(0);
  private long bytes;
  private final List<Filled> filled = new ArrayList<>();

  PooledBuffers(@Nullable ArrayPool pool) {
    this.pool = pool;
  }

  @Override
  public ByteBuffer take(int wantedBytes) {
    if (pool == null) {
      return ByteBuffer.allocate(wantedBytes);
    }
    if (rest.remaining() < wantedBytes) {
      boolean isShared = wantedBytes < SHARED_BYTES_MAX / 4;
      rest =
          ByteBuffer.wrap(
              pool.take(
                  isShared
                      ? (int) Math.max(wantedBytes, Math.min(bytes, SHARED_BYTES_MAX))
                      : wantedBytes));
      arrays.add(rest.array());
      bytes += rest.capacity();
    }
    ByteBuffer taken = rest.slice(rest.position(), wantedBytes);
    rest.position(rest.position() + wantedBytes);
    return taken;
  }

  /** A range of a file. */
  public record Place(Origin file, long position, int bytes) {}

  private record Filled(ByteSlice bytes, Origin file, long position) {}

  @Override
  public void onFilled(ByteBuffer buffer, Origin file, long position) {
    if (pool != null) {
      filled.add(new Filled(ByteSlice.of(buffer), file, position));
    }
  }

  /** Where these bytes lie on the disk; null unless they were read from a file into this memory. */
  @SuppressWarnings("ReferenceEquality")
  public @Nullable Place placeOf(ByteSlice wanted) {
    for (int i = filled.size() - 1; i >= 0; i--) {
      Filled read = filled.get(i);
      int skipped = wanted.offset() - read.bytes().offset();
      if (wanted.array() == read.bytes().array()
          && skipped >= 0
          && wanted.end() <= read.bytes().end()) {
        return new Place(read.file(), read.position() + skipped, wanted.length());
      }
    }
    return null;
  }

  /** The entry, or a copy if it lies in this memory. */
  Entry outliving(Entry entry) {
    ByteSlice payload = ByteSlice.of(entry.payloadView());
    return arrays.contains(payload.array())
        ? new Entry(
            entry.header(), Arrays.copyOfRange(payload.array(), payload.offset(), payload.end()))
        : entry;
  }

  public long bytes() {
    return bytes;
  }

  /** Ends the life of the batches. Further calls do nothing. */
  public void release() {
    if (pool != null) {
      arrays.forEach(pool::giveBack);
      arrays.clear();
      filled.clear();
      rest = ByteBuffer.allocate(0);
      bytes = 0;
    }
  }
}
