// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.tier;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.almadia.broker.config.ObjectStoreConfig;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Images;
import dev.almadia.broker.metrics.Metric;
import dev.almadia.broker.partition.tier.ObjectRequests.Lane;
import dev.almadia.broker.partition.tier.RangeCache.Stored;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.security.ManualTime;
import dev.almadia.raft.store.ReadBuffers;
import dev.almadia.raft.store.StoreException;
import dev.almadia.storage.objects.Content;
import dev.almadia.storage.objects.ObjectStore;
import dev.almadia.storage.objects.ObjectStore.Item;
import dev.almadia.storage.objects.StoreAddress;
import dev.almadia.v1.ErrorReason;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The store is a real directory. The test decides when it answers, and when time passes. */
class RangeCacheTest {
  private static final int CHUNK = 16;
  private static final int CHUNKS_MAX = 12;
  private static final Stored OBJECT = new Stored(1, "one", 100 * CHUNK + 5);
  private static final Stored OTHER = new Stored(2, "other", 10 * CHUNK);

  private final ManualTime time = new ManualTime();

  /** The requests that the store has not answered, oldest first. */
  private final List<Runnable> requests = new ArrayList<>();

  @TempDir private Path directory;
  private ObjectStore store;
  private RangeCache cache;

  @BeforeEach
  void fillTheStore() {
    store = StoreAddress.of(directory).open();
    store.put(bucket(0).keys().marker(), Content.of(new byte[1]));
    put(OBJECT);
    put(OTHER);
    cache = cacheOf(CHUNKS_MAX);
  }

  @Test
  void readersOfOneRangeShareALoadAndAreToldWhenItEnds() {
    var first = miss(OBJECT, 3, 2 * CHUNK);
    var second = miss(OBJECT, CHUNK, 1);
    assertThat(requests).hasSize(1);
    assertThat(List.of(first, second)).noneMatch(CompletableFuture::isDone);

    answerAll();

    assertThat(List.of(first, second)).allMatch(CompletableFuture::isDone);
    hit(OBJECT, 3, 2 * CHUNK);
    assertThat(loadedBytes()).isEqualTo(3 * CHUNK);
  }

  @Test
  void loadsOnlyAbsentChunksAndNothingBeyondTheObject() {
    load(OBJECT, 99 * CHUNK, 1);

    miss(OBJECT, 97 * CHUNK, 3 * CHUNK + 5);

    assertThat(requests).hasSize(2);
    answerAll();
    hit(OBJECT, 97 * CHUNK, 3 * CHUNK + 5);
    assertThat(loadedBytes()).isEqualTo(3 * CHUNK + 5);
  }

  @Test
  void aRequestHasAtMost64Chunks() {
    cache = cacheOf(100);

    miss(OBJECT, 0, 64 * CHUNK + 1);

    assertThat(requests).hasSize(2);
  }

  @Test
  void unreadChunksWaitTwoSecondsForTheirReaderAndOtherLoadsWaitMeanwhile() {
    miss(OBJECT, 0, CHUNKS_MAX * CHUNK);
    answerAll();

    var pause = miss(OTHER, 0, 1);
    time.advance(1_999);
    assertThat(pause).isDone();
    miss(OTHER, 0, 1);
    assertThat(requests).isEmpty();

    time.advance(1);
    load(OTHER, 0, 1);
  }

  @Test
  void chunksThatWereReadAreDroppedBeforeUnreadOnes() {
    miss(OTHER, 0, 1);
    answerAll();

    for (int chunk = 0; chunk < 2 * CHUNKS_MAX; chunk++) {
      load(OBJECT, chunk * CHUNK, 1);
    }

    hit(OTHER, 0, 1);
  }

  @Test
  void readingAheadTakesAtMostHalfOfTheMemory() {
    cache.prefetch(OBJECT, 0, CHUNKS_MAX / 2 * CHUNK);
    cache.prefetch(OTHER, 0, 2 * CHUNK);
    assertThat(requests).hasSize(1);
    answerAll();

    hit(OBJECT, 0, CHUNKS_MAX / 2 * CHUNK);
    cache.prefetch(OTHER, 0, 2 * CHUNK);
    assertThat(requests).hasSize(1);
  }

  @Test
  void readingAheadWaitsForAThirdOfAWindowOrTheEndOfTheObject() {
    cache.prefetch(OBJECT, 0, CHUNK);
    assertThat(requests).isEmpty();

    cache.prefetch(OBJECT, 0, 2 * CHUNK);
    cache.prefetch(OBJECT, 100 * CHUNK, 9 * CHUNK);
    answerAll();
    assertThat(loadedBytes()).isEqualTo(2 * CHUNK + 5);
  }

  @Test
  void theReadersOfTheLastFiveSecondsShareTheWindow() {
    load(OBJECT, 0, 1);
    assertThat(cache.windowBytes()).isEqualTo(CHUNKS_MAX / 2 * CHUNK);

    time.advance(4_999);
    load(OTHER, 0, 1);
    assertThat(cache.windowBytes()).isEqualTo(CHUNKS_MAX / 4 * CHUNK);

    time.advance(1);
    assertThat(cache.windowBytes()).isEqualTo(CHUNKS_MAX / 2 * CHUNK);
  }

  @Test
  void aLostObjectFailsItsReadsForASecondAndHoldsUpNoOther() {
    store.delete(OBJECT.key());
    var loaded = miss(OBJECT, 0, 1);
    answerAll();
    assertThat(loaded).isCompleted();

    time.advance(999);
    assertThatThrownBy(() -> hit(OBJECT, 0, 1))
        .isInstanceOfSatisfying(
            StoreException.class,
            e -> assertThat(e.reason()).isEqualTo(StoreException.Reason.CORRUPT));
    cache.prefetch(OBJECT, 0, 4 * CHUNK);
    assertThat(requests).isEmpty();
    load(OTHER, 0, 1);

    put(OBJECT);
    time.advance(1);
    load(OBJECT, 0, 1);
  }

  @Test
  void aSilentStoreFailsTheReadAndFreesItsRoom() {
    var loaded = miss(OBJECT, 0, CHUNKS_MAX * CHUNK);

    time.advance(RangeCache.WAIT_MS_MAX - 1);
    assertThat(loaded).isNotDone();
    time.advance(1);
    assertThat(loaded).isCompleted();

    assertThatThrownBy(() -> hit(OBJECT, 0, 1))
        .isInstanceOfSatisfying(
            BrokerException.class,
            e ->
                assertThat(e.error().reason())
                    .isEqualTo(ErrorReason.ERROR_REASON_OBJECT_STORE_UNAVAILABLE));
    load(OTHER, 0, CHUNK);
    assertThat(loadedBytes()).as("the late request is not sent").isEqualTo(CHUNK);
  }

  @Test
  void aLoadGoesOnWhileBytesArriveAndItsReaderIsToldToComeBack() {
    store = new SlowStore(store, 9_000);
    NotLoaded miss = catchThrowableOfType(NotLoaded.class, () -> hit(OBJECT, 0, 5 * CHUNK));
    var isInTime = cache.await(miss, broker().nanoTime());

    answerAll();

    assertThat(isInTime).isCompletedWithValue(false);
    hit(OBJECT, 0, 5 * CHUNK);
    assertThat(Metric.OBJECT_FAILURES.counter(time.runtime.meters()).count()).isZero();
  }

  @Test
  void aReadOfASilentStoreFailsTenSecondsAfterItsOwnStart() {
    long startNanos = broker().nanoTime();
    time.advance(6_000);
    var isInTime =
        cache.await(catchThrowableOfType(NotLoaded.class, () -> hit(OBJECT, 0, 1)), startNanos);
    time.advance(3_999);
    assertThat(isInTime).isNotDone();
    time.advance(1);
    assertThatThrownBy(() -> isInTime.getNow(true)).hasMessageContaining("does not answer in time");
  }

  @Test
  void bytesThatComeAfterTheTimeoutAreKept() {
    store = new SlowStore(store, RangeCache.WAIT_MS_MAX + 1);
    load(OBJECT, 0, CHUNK);
    assertThat(Metric.OBJECT_FAILURES.counter(time.runtime.meters()).count()).isEqualTo(1);
  }

  @Test
  void theWindowGrowsOnAFastLinkAndShrinksToWhatASlowOneCarriesInFourSeconds() {
    cache = cacheOf(80);
    assertThat(cache.windowBytes()).isEqualTo(8 * CHUNK);
    load(OBJECT, 0, 8 * CHUNK);
    assertThat(cache.windowBytes()).isEqualTo(16 * CHUNK);
    load(OBJECT, 8 * CHUNK, 32 * CHUNK);
    assertThat(cache.windowBytes()).isEqualTo(40 * CHUNK);

    store = new SlowStore(store, 1_000);
    load(OBJECT, 40 * CHUNK, 40 * CHUNK);
    assertThat(cache.windowBytes()).isEqualTo(4 * CHUNK);
    load(OBJECT, 80 * CHUNK, 2 * CHUNK);
    assertThat(cache.windowBytes()).isEqualTo(4 * CHUNK);
  }

  /** The real store behind a link that takes a time for each chunk. */
  private final class SlowStore implements ObjectStore {
    private final ObjectStore inner;
    private final long chunkMs;

    SlowStore(ObjectStore inner, long chunkMs) {
      this.inner = inner;
      this.chunkMs = chunkMs;
    }

    @Override
    public byte[] get(String key, long position, int length, Runnable onBytes) {
      for (int chunk = 0; chunk < length / CHUNK; chunk++) {
        time.advance(chunkMs);
        onBytes.run();
      }
      return get(key, position, length);
    }

    @Override
    public byte[] get(String key, long position, int length) {
      return inner.get(key, position, length);
    }

    @Override
    public void put(String key, Content content) {
      inner.put(key, content);
    }

    @Override
    public void copy(String fromKey, String toKey) {
      inner.copy(fromKey, toKey);
    }

    @Override
    public List<Item> list(String folder) {
      return inner.list(folder);
    }

    @Override
    public void delete(String key) {
      inner.delete(key);
    }
  }

  @Test
  void anObjectWithWrongBytesIsDroppedAndLoadedAgain() {
    load(OBJECT, 0, 1);
    load(OTHER, 0, 1);
    miss(OBJECT, CHUNK, 1);
    answerAll();
    var cause = new StoreException(StoreException.Reason.CORRUPT, "wrong checksum");

    cache.fail(OBJECT, cause);

    assertThatThrownBy(() -> hit(OBJECT, 0, 1)).isSameAs(cause);
    assertThatThrownBy(() -> hit(OBJECT, CHUNK, 1)).isSameAs(cause);
    hit(OTHER, 0, 1);
    time.advance(1_000);
    load(OBJECT, 0, 1);
  }

  @Test
  void oneReaderHitsTheSameChunksAsInAListOfTheLastUsed() {
    Random random = new Random(1);
    List<Integer> lastUsed = new ArrayList<>();
    for (int i = 0; i < 500; i++) {
      Integer chunk = random.nextInt(2 * CHUNKS_MAX);
      if (lastUsed.remove(chunk)) {
        hit(OBJECT, chunk * CHUNK, CHUNK);
      } else {
        load(OBJECT, chunk * CHUNK, CHUNK);
      }
      lastUsed.add(chunk);
      if (lastUsed.size() > CHUNKS_MAX) {
        lastUsed.remove(0);
      }
    }
  }

  @Test
  void readersThatCompeteForTheMemoryAllGetTheirBytes() {
    for (int seed = 1; seed <= 30; seed++) {
      Random random = new Random(seed * 0x9E3779B97F4A7C15L);
      cache = cacheOf(CHUNKS_MAX);
      List<Reader> readers = new ArrayList<>();
      for (int count = 1 + random.nextInt(8); count > 0; count--) {
        readers.add(new Reader(random.nextBoolean() ? OBJECT : OTHER, random));
      }

      for (int step = 0; step < 20_000 && !readers.isEmpty(); step++) {
        Reader reader = readers.get(random.nextInt(readers.size()));
        if (reader.tryToRead() == 10) {
          readers.remove(reader);
        }
        if (!requests.isEmpty() && random.nextBoolean()) {
          requests.remove(random.nextInt(requests.size())).run();
        }
        time.advance(random.nextInt(20));
      }

      assertThat(readers).as("readers that starve with seed %d", seed).isEmpty();
      answerAll();
    }
  }

  /** Reads random ranges of up to half the memory, and sometimes loads what it never reads. */
  private final class Reader {
    private final Stored object;
    private final Random random;
    private CompletableFuture<?> loaded = CompletableFuture.completedFuture(null);
    private int position;
    private int length = 1;
    private int reads;

    Reader(Stored object, Random random) {
      this.object = object;
      this.random = random;
    }

    /** Returns how many reads have succeeded so far. */
    int tryToRead() {
      if (!loaded.isDone()) {
        return reads;
      }
      try {
        hit(object, position, length);
      } catch (NotLoaded e) {
        loaded = e.loaded();
        return reads;
      }
      cache.prefetch(object, position + length, cache.windowBytes());
      length = 1 + random.nextInt(CHUNKS_MAX / 2 * CHUNK);
      position = random.nextInt((int) object.bytes() - length + 1);
      return ++reads;
    }
  }

  private static byte[] contentOf(Stored object) {
    byte[] bytes = new byte[(int) object.bytes()];
    new Random(object.raftGroupId()).nextBytes(bytes);
    return bytes;
  }

  private void put(Stored object) {
    store.put(object.key(), Content.of(contentOf(object)));
  }

  private void hit(Stored object, int position, int length) {
    assertThat(cache.read(object, position, length, ReadBuffers.NEW).array())
        .isEqualTo(Arrays.copyOfRange(contentOf(object), position, position + length));
  }

  private CompletableFuture<?> miss(Stored object, int position, int length) {
    try {
      hit(object, position, length);
    } catch (NotLoaded e) {
      return e.loaded();
    }
    throw new AssertionError("the cache has position " + position + " of " + object);
  }

  private void load(Stored object, int position, int length) {
    miss(object, position, length);
    answerAll();
    hit(object, position, length);
  }

  private void answerAll() {
    while (!requests.isEmpty()) {
      requests.remove(0).run();
    }
  }

  /** Without the marker's one byte. */
  private int loadedBytes() {
    return (int) Metric.OBJECT_BYTES.counter(time.runtime.meters(), "get").count() - 1;
  }

  private RangeCache cacheOf(int chunks) {
    return new RangeCache(broker(), bucket(chunks * CHUNK), CHUNK);
  }

  private Bucket bucket(long cacheBytes) {
    ObjectRequests queued =
        new ObjectRequests() {
          @Override
          public <T> CompletableFuture<T> submit(Lane lane, Function<ObjectStore, T> request) {
            return CompletableFuture.supplyAsync(() -> request.apply(store), requests::add);
          }
        };
    return new Bucket(
        broker(), queued, new ObjectStoreConfig(StoreAddress.of(directory), cacheBytes, 0, 0));
  }

  /** The few parts of a broker that a cache and its bucket use. */
  private BrokerContext broker() {
    return (BrokerContext)
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {BrokerContext.class},
            (proxy, method, arguments) ->
                switch (method.getName()) {
                  case "nanoTime" -> time.runtime.nanoTime().getAsLong();
                  case "timers" -> time.runtime.timers();
                  case "meters" -> time.runtime.meters();
                  case "image" -> Images.formed(1);
                  case "brokerId" -> 1;
                  case "isStopping" -> false;
                  default -> throw new UnsupportedOperationException(method.getName());
                });
  }
}
