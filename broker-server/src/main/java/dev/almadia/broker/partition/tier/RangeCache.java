// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.tier;

import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.partition.tier.ObjectRequests.Lane;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.transport.grpc.Statuses;
import dev.almadia.raft.store.ReadBuffers;
import dev.almadia.raft.store.StoreException;
import dev.almadia.storage.objects.ObjectStore;
import dev.almadia.storage.objects.ObjectStoreException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.ToLongFunction;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * Holds ranges of objects in chunks, so that no thread of the broker waits for the store. Any
 * thread.
 *
 * <p>A read that misses starts the load and throws {@link NotLoaded}. Chunks that were read are
 * dropped first. One that nobody has read stays long enough for its reader to come back; other
 * loads wait meanwhile. Half of the memory is for reading ahead, shared by the readers. So many
 * readers get small ranges, and load nothing twice.
 *
 * <p>A slow link gets small ranges too ({@link LoadBudget}). A load goes on as long as the store
 * sends bytes, even if its reader has given up, so a reader that tries again makes progress.
 */
public final class RangeCache {
  /** A read waits at most this long, and a load fails after this long without a byte. */
  static final long WAIT_MS_MAX = 10_000;

  private static final long WAIT_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(WAIT_MS_MAX);
  private static final String SILENT = "it does not answer in time";

  /** A reader's window is at most three requests of this many chunks: 4 MiB each. */
  private static final int RANGE_CHUNKS = 64;

  private static final int RANGES_AHEAD = 3;

  private static final long ROOM_PAUSE_MS = 20;
  private static final long AWAITED_NANOS = TimeUnit.SECONDS.toNanos(2);
  private static final long ABANDONED_NANOS = TimeUnit.SECONDS.toNanos(30);
  private static final long READER_NANOS = TimeUnit.SECONDS.toNanos(5);

  /** Reads of an object fail at once for this long after its load has failed. */
  private static final long FAILED_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** An object, and the partition that reads it. */
  public record Stored(long raftGroupId, String key, long bytes) {}

  private record Name(String key, long number) {}

  @SuppressWarnings("ArrayRecordComponent") // equality is never asked for
  private record Chunk(byte[] bytes, long sinceNanos) {}

  private record Failure(RuntimeException cause, long sinceNanos) {}

  private final BrokerContext broker;
  private final Bucket bucket;
  private final int chunkBytes;
  private final long chunksMax;

  // All that follows is guarded by this. The oldest of each map is first.
  private final Map<Name, CompletableFuture<Ok>> loading = new HashMap<>();
  private final Map<Name, Chunk> unread = new LinkedHashMap<>();
  private final Map<Name, Chunk> used = new LinkedHashMap<>();
  private final Map<String, Failure> failures = new LinkedHashMap<>();
  private final Map<Long, Long> readerNanos = new LinkedHashMap<>();
  private final LoadBudget budget;

  // When any load last got bytes. The threads of the requests write it.
  private volatile long heardNanos;

  public RangeCache(BrokerContext broker, Bucket bucket, int chunkBytes) {
    this.broker = broker;
    this.bucket = bucket;
    this.chunkBytes = chunkBytes;
    this.chunksMax = bucket.config().cacheBytes() / chunkBytes;
    this.budget = new LoadBudget(chunksMax / 2);
    this.heardNanos = broker.nanoTime();
  }

  /** How many bytes a reader should take at once, and load ahead. */
  public synchronized long windowBytes() {
    dropOlder(readerNanos, since -> since, READER_NANOS, 0);
    return chunkBytes
        * Math.max(
            1,
            Math.min(
                RANGES_AHEAD * RANGE_CHUNKS, budget.chunks() / Math.max(1, readerNanos.size())));
  }

  /** Copies a range. It throws {@link NotLoaded}, or why the object's last load has failed. */
  public ByteBuffer read(Stored object, long position, int length, ReadBuffers buffers) {
    long first = position / chunkBytes;
    List<byte[]> chunks = take(object, first, (position + length + chunkBytes - 1) / chunkBytes);
    ByteBuffer into = buffers.take(length).slice();
    int from = (int) (position - first * chunkBytes);
    for (byte[] chunk : chunks) {
      into.put(chunk, from, Math.min(into.remaining(), chunk.length - from));
      from = 0;
    }
    return into.flip();
  }

  /**
   * Waits until a read that has missed is worth repeating. Says false if the read's time is up
   * while bytes arrive, and fails if none have.
   */
  public CompletableFuture<Boolean> await(NotLoaded miss, long readStartNanos) {
    CompletableFuture<Boolean> isInTime = new CompletableFuture<>();
    Runnable giveUp =
        () -> {
          boolean _ =
              heardNanos - readStartNanos > 0
                  ? isInTime.complete(false)
                  : isInTime.completeExceptionally(bucket.error(SILENT));
        };
    long leftNanos = WAIT_NANOS_MAX - (broker.nanoTime() - readStartNanos);
    if (leftNanos <= 0) {
      giveUp.run();
      return isInTime;
    }
    Future<?> timer = broker.timers().schedule(giveUp, leftNanos, TimeUnit.NANOSECONDS);
    Async.whenDone(
        miss.loaded(),
        (loaded, thrown) -> {
          timer.cancel(false);
          isInTime.complete(true);
        });
    return isInTime;
  }

  private synchronized List<byte[]> take(Stored object, long first, long end) {
    readerNanos.remove(object.raftGroupId());
    readerNanos.put(object.raftGroupId(), broker.nanoTime());
    List<Name> names =
        LongStream.range(first, end).mapToObj(number -> new Name(object.key(), number)).toList();
    if (names.stream().allMatch(this::isLoaded)) {
      return names.stream().map(name -> move(name, used)).toList();
    }
    dropOlder(failures, Failure::sinceNanos, FAILED_NANOS, 0);
    Failure failure = failures.get(object.key());
    if (failure != null) {
      throw failure.cause();
    }
    List<Name> loaded = names.stream().filter(this::isLoaded).toList();
    loaded.forEach(name -> move(name, unread));
    if (!maybeMakeRoom(names.stream().filter(this::isAbsent).count(), chunksMax, AWAITED_NANOS)) {
      // The loaded chunks may be dropped again. Otherwise readers that each keep a part would wait
      // for each other.
      loaded.forEach(name -> move(name, used));
      throw new NotLoaded(Async.pause(broker, ROOM_PAUSE_MS));
    }
    loadAbsent(object, first, end);
    throw new NotLoaded(
        CompletableFuture.allOf(
            names.stream()
                .map(loading::get)
                .filter(Objects::nonNull)
                .distinct()
                .toArray(CompletableFuture<?>[]::new)));
  }

  /**
   * Loads a range that a reader will soon need, if there is room. It waits until a third of a
   * window is missing.
   */
  public synchronized void prefetch(Stored object, long position, long bytes) {
    long endPosition = Math.min(object.bytes(), position + bytes);
    long end = (endPosition + chunkBytes - 1) / chunkBytes;
    long absent =
        LongStream.range(position / chunkBytes, end)
            .filter(number -> isAbsent(new Name(object.key(), number)))
            .count();
    boolean isWorthIt =
        absent > 0
            && (endPosition == object.bytes()
                || absent * chunkBytes >= windowBytes() / RANGES_AHEAD);
    if (isWorthIt
        && !failures.containsKey(object.key())
        && maybeMakeRoom(absent, chunksMax / 2, ABANDONED_NANOS)) {
      loadAbsent(object, position / chunkBytes, end);
    }
  }

  /** Drops an object whose bytes were wrong. */
  public synchronized void fail(Stored object, RuntimeException cause) {
    used.keySet().removeIf(name -> name.key().equals(object.key()));
    unread.keySet().removeIf(name -> name.key().equals(object.key()));
    failures.putIfAbsent(object.key(), new Failure(cause, broker.nanoTime()));
  }

  private boolean isLoaded(Name name) {
    return unread.containsKey(name) || used.containsKey(name);
  }

  private boolean isAbsent(Name name) {
    return !isLoaded(name) && !loading.containsKey(name);
  }

  /** Makes a loaded chunk the newest of a map. */
  private byte[] move(Name name, Map<Name, Chunk> to) {
    byte[] bytes =
        Objects.requireNonNull(unread.containsKey(name) ? unread.remove(name) : used.remove(name))
            .bytes();
    to.put(name, new Chunk(bytes, broker.nanoTime()));
    return bytes;
  }

  private boolean maybeMakeRoom(long chunks, long awaitedMax, long unreadNanos) {
    long unreadMax = awaitedMax - loading.size() - chunks;
    dropOlder(unread, Chunk::sinceNanos, unreadNanos, unreadMax);
    if (chunks > 0 && unread.size() > unreadMax) {
      return false;
    }
    dropOlder(used, Chunk::sinceNanos, 0, chunksMax - loading.size() - unread.size() - chunks);
    return true;
  }

  /** Drops the oldest values that have an age, as long as there are more than so many. */
  private <V> void dropOlder(
      Map<?, V> map, ToLongFunction<V> sinceNanos, long ageNanos, long keptMin) {
    Iterator<V> oldest = map.values().iterator();
    while (map.size() > keptMin
        && oldest.hasNext()
        && broker.nanoTime() - sinceNanos.applyAsLong(oldest.next()) >= ageNanos) {
      oldest.remove();
    }
  }

  /** Starts one request for each run of absent chunks. */
  private void loadAbsent(Stored object, long first, long end) {
    for (long from = first; from < end; ) {
      long to = from;
      while (to < end && to - from < RANGE_CHUNKS && isAbsent(new Name(object.key(), to))) {
        to++;
      }
      if (to > from) {
        new Load(object, from, to).start();
      }
      from = Math.max(to, from + 1);
    }
  }

  /** One request for a run of chunks. */
  private final class Load {
    private final Stored object;
    private final long first;
    private final List<Name> names;
    private final long startNanos = broker.nanoTime();
    private final CompletableFuture<Ok> ended = new CompletableFuture<>();

    // Guarded by the cache.
    private long sharingChunks;
    private @Nullable Future<?> timer;

    // Whether it has given its room back. The thread of the request reads it.
    private volatile boolean isReleased;

    Load(Stored object, long first, long end) {
      this.object = object;
      this.first = first;
      this.names =
          LongStream.range(first, end).mapToObj(number -> new Name(object.key(), number)).toList();
    }

    void start() {
      names.forEach(name -> loading.put(name, ended));
      sharingChunks = loading.size();
      timer = broker.timers().schedule(this::watch, WAIT_NANOS_MAX, TimeUnit.NANOSECONDS);
      Async.whenDone(
          bucket.call(Lane.READS, this::get),
          (bytes, thrown) -> {
            finish(bytes, thrown);
            ended.complete(Ok.OK);
          });
    }

    private byte[] get(ObjectStore store) {
      if (isReleased) {
        throw ObjectStoreException.unavailable(SILENT);
      }
      long position = first * chunkBytes;
      int length = (int) Math.min(object.bytes() - position, (long) names.size() * chunkBytes);
      return store.get(object.key(), position, length, () -> heardNanos = broker.nanoTime());
    }

    private void watch() {
      if (maybeTimeOut()) {
        ended.complete(Ok.OK);
      }
    }

    /**
     * Fails the load if the store has sent nothing for too long. Bytes of other loads count too,
     * because this one may wait for a thread or for the link.
     */
    private boolean maybeTimeOut() {
      synchronized (RangeCache.this) {
        if (isReleased) {
          return false;
        }
        long leftNanos = WAIT_NANOS_MAX - (broker.nanoTime() - heardNanos);
        if (leftNanos > 0) {
          timer = broker.timers().schedule(this::watch, leftNanos, TimeUnit.NANOSECONDS);
          return false;
        }
        measure();
        release();
        noteFailure(bucket.unavailable(SILENT));
        return true;
      }
    }

    private void finish(byte @Nullable [] bytes, @Nullable Throwable thrown) {
      synchronized (RangeCache.this) {
        boolean isLate = isReleased;
        if (bytes != null) {
          heardNanos = broker.nanoTime();
          measure();
        }
        release();
        if (bytes != null && (!isLate || maybeMakeRoom(names.size(), chunksMax, AWAITED_NANOS))) {
          keep(bytes);
        }
        if (thrown != null && !isLate) {
          noteFailure(
              Statuses.unwrap(thrown) instanceof StoreException lost
                  ? lost
                  : new BrokerException(Async.errorOf(thrown)));
        }
      }
    }

    private void measure() {
      budget.note(
          names.size(), Math.max(sharingChunks, loading.size()), broker.nanoTime() - startNanos);
    }

    private void release() {
      isReleased = true;
      Objects.requireNonNull(timer).cancel(false);
      names.forEach(name -> loading.remove(name, ended));
    }

    /** Caches the chunks that are absent. After a timeout, two loads may bring the same chunk. */
    private void keep(byte[] bytes) {
      for (Name name : names) {
        int from = (int) (name.number() - first) * chunkBytes;
        if (!isLoaded(name)) {
          unread.put(
              name,
              new Chunk(
                  Arrays.copyOfRange(bytes, from, Math.min(bytes.length, from + chunkBytes)),
                  broker.nanoTime()));
        }
      }
    }

    private void noteFailure(RuntimeException cause) {
      failures.remove(object.key());
      failures.put(object.key(), new Failure(cause, broker.nanoTime()));
    }
  }
}
