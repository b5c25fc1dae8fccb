// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.cluster;

import dev.almadia.broker.config.ObjectStoreConfig;
import dev.almadia.broker.partition.core.segment.ObjectKeys;
import dev.almadia.broker.partition.tier.ObjectRequests;
import dev.almadia.broker.partition.tier.ObjectRequests.Lane;
import dev.almadia.broker.routing.Async;
import dev.almadia.simulation.check.SegmentChecks;
import dev.almadia.simulation.check.Violations;
import dev.almadia.simulation.kernel.EventLoop;
import dev.almadia.simulation.kernel.SimClock;
import dev.almadia.simulation.kernel.SimProcess;
import dev.almadia.simulation.kernel.SimRandom;
import dev.almadia.storage.objects.Content;
import dev.almadia.storage.objects.ObjectStore;
import dev.almadia.storage.objects.ObjectStore.Item;
import dev.almadia.storage.objects.ObjectStoreException;
import dev.almadia.storage.objects.StoreAddress;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The object store of a simulated cluster. It delays and fails requests, loses responses, and
 * serves requests whose sender has died. It can lose and damage objects, and give way to an empty
 * store. It remembers the right bytes of every key.
 */
public final class SimBucket {
  private static final long NANOS_PER_MILLI = 1_000_000;
  private static final Pattern SEGMENT = Pattern.compile("[^/]+/(\\d+)/([^/]+)\\.segment");
  private static final Pattern MARKER = Pattern.compile("[^/]+/marker(\\.copy)?");
  private static final int CALLS_BEFORE_SWAP_MAX = 6;

  /** S3 lists this many keys in one response. */
  private static final int PAGE_KEYS = 1_000;

  /** Hears what brokers do with the real store. */
  public interface Watcher {
    void written(String key);

    /** The object is gone already. */
    void deleted(Request request, String key, boolean wasIntact);

    /** The broker has got the response. */
    void answered(Request request);
  }

  @SuppressWarnings("ArrayRecordComponent") // equality is never asked for
  private record Stored(byte[] bytes, long writtenMs) {}

  private final EventLoop loop;
  private final SimRandom random;
  private final Violations violations;
  private final SegmentChecks ledgers;
  private final SimClock clock = new SimClock(0, 0);
  private final NavigableMap<String, Stored> objects = new TreeMap<>();
  private final NavigableMap<String, byte[]> rightBytes = new TreeMap<>();

  /** The keys whose last change was a fault's. */
  private final NavigableSet<String> harmed = new TreeSet<>();

  private final List<Watcher> watchers = new ArrayList<>();
  private final List<Consumer<Request>> payers = new ArrayList<>();
  private final List<Runnable> stuck = new ArrayList<>();

  /** What the brokers reach: the objects, or those of another store. */
  private NavigableMap<String, Stored> mounted = objects;

  private ObjectStoreConfig config;
  private int harms;
  private boolean forgetsDeleted;
  private boolean isSwapped;

  /** Negative unless a swap is due. */
  private int callsBeforeSwap = -1;

  private String marker = "";
  private double failingShare;
  private int delayMillisMax = 5;
  private long nanosPerByte;
  private boolean holdsCopies;
  private long droppedBeforeNanos;

  SimBucket(EventLoop loop, SimRandom random, Violations violations, SegmentChecks ledgers) {
    this.loop = loop;
    this.random = random;
    this.violations = violations;
    this.ledgers = ledgers;
    this.config =
        new ObjectStoreConfig(
            StoreAddress.of(Path.of("/bucket")),
            32 << 20,
            random.pick(List.of(1_000L, 1_000L, 4_000L)),
            5_000);
  }

  public ObjectStoreConfig config() {
    return config;
  }

  public void watch(Watcher watcher) {
    watchers.add(watcher);
  }

  /** Replaces the drawn settings, before any broker starts. */
  public void configure(ObjectStoreConfig other) {
    config = other;
  }

  /** Drops the right bytes of deleted keys from now on, so that a long run fits into memory. */
  public void forgetDeleted() {
    forgetsDeleted = true;
  }

  /** Shows a payer each request that the store has served, even if its sender has died. */
  public void bill(Consumer<Request> payer) {
    payers.add(payer);
  }

  // ---- faults

  /**
   * From now on this share of the calls fails, and a request and its response each take up to this
   * long. Each byte delays the response further.
   */
  public void behave(double failingShare, int delayMillisMax, long nanosPerByte) {
    this.failingShare = failingShare;
    this.delayMillisMax = delayMillisMax;
    this.nanosPerByte = nanosPerByte;
  }

  /** The copies of restores wait while this is on. */
  public void holdCopies(boolean on) {
    holdsCopies = on;
    if (!on) {
      stuck.forEach(request -> loop.after(delayNanos(), request));
      stuck.clear();
    }
  }

  /** Swaps the store for an empty one, or back. That happens between two calls of a request. */
  public void swapSoon() {
    callsBeforeSwap = random.between(0, CALLS_BEFORE_SWAP_MAX);
  }

  /** Whether the brokers reach another store, or soon will. */
  public boolean maySwap() {
    return isSwapped || callsBeforeSwap >= 0;
  }

  /** Brings the real store back at once. */
  public void mount() {
    callsBeforeSwap = -1;
    isSwapped = false;
    mounted = objects;
  }

  /** Removes an object, flips one of its bits, or cuts it short. */
  public void harm(String key) {
    Stored before = objects.remove(key);
    if (before == null) {
      return;
    }
    harms++;
    harmed.add(key);
    if (isRight(key, before) && random.chance(0.5)) {
      byte[] bytes = before.bytes().clone();
      int place = random.below(bytes.length);
      bytes[place] ^= (byte) (1 << random.below(Byte.SIZE));
      objects.put(
          key,
          new Stored(random.chance(0.3) ? Arrays.copyOf(bytes, place) : bytes, before.writtenMs()));
    }
  }

  /** An operator brings back an object, from a version that the store has kept. */
  public void putBack(String key) {
    harmed.remove(key);
    objects.put(key, new Stored(rightBytes(key), clock.wallMillis(loop.nowNanos())));
  }

  /** No request of the last history arrives any more, and what it has deleted counts as harmed. */
  public void beginHistory() {
    droppedBeforeNanos = loop.nowNanos() + 1;
    rightBytes.keySet().stream().filter(key -> !objects.containsKey(key)).forEach(harmed::add);
  }

  // ---- what the simulator knows

  /** The keys of the real store that begin so. */
  public List<String> keys(String prefix) {
    return List.copyOf(objects.subMap(prefix, prefix + Character.MAX_VALUE).keySet());
  }

  public boolean isIntact(String key) {
    return isRight(key, objects.get(key));
  }

  private boolean isRight(String key, @Nullable Stored stored) {
    return stored != null && Arrays.equals(stored.bytes(), rightBytes.get(key));
  }

  /** Whether a fault has harmed a key that begins so, and nobody has written it since. */
  public boolean isHarmed(String prefix) {
    String next = harmed.ceiling(prefix);
    return next != null && next.startsWith(prefix);
  }

  /** How often a fault has harmed an object or swapped the store. */
  public int harms() {
    return harms;
  }

  /** Whether the real store has ever had a key that begins so. */
  public boolean wasWritten(String prefix) {
    return !rightBytes.subMap(prefix, prefix + Character.MAX_VALUE).isEmpty();
  }

  /** What a key was first written with. */
  public byte[] rightBytes(String key) {
    return Objects.requireNonNull(rightBytes.get(key), key);
  }

  // ---- requests

  ObjectRequests requestsOf(SimProcess process) {
    return new ObjectRequests() {
      @Override
      public <T> CompletableFuture<T> submit(Lane lane, Function<ObjectStore, T> calls) {
        CompletableFuture<T> response = new CompletableFuture<>();
        Request request = new Request(process, lane);
        Runnable serve = () -> request.serve(calls, response);
        if (lane == Lane.COPIES && holdsCopies) {
          stuck.add(serve);
        } else {
          loop.after(delayNanos(), serve);
        }
        return response;
      }
    };
  }

  private long delayNanos() {
    return random.between(0, delayMillisMax * NANOS_PER_MILLI);
  }

  /** One request of a broker. All its calls are served at one moment. */
  public final class Request implements ObjectStore {
    private final SimProcess process;
    private final Lane lane;
    private final long sentNanos = loop.nowNanos();
    private final List<String> readWhole = new ArrayList<>();
    private final List<String> found = new ArrayList<>();
    private final List<BucketCall> billed = new ArrayList<>();
    private boolean hasFailed;
    private boolean hasListed;
    private boolean hasMetSwap;
    private long movedBytes;

    private Request(SimProcess process, Lane lane) {
      this.process = process;
      this.lane = lane;
    }

    public int broker() {
      return process.id();
    }

    public Lane lane() {
      return lane;
    }

    public long sentNanos() {
      return sentNanos;
    }

    /** The keys that it has read whole and intact. */
    public List<String> readWhole() {
      return readWhole;
    }

    /** The keys of which it has read anything. */
    public List<String> found() {
      return found;
    }

    public boolean hasListed() {
      return hasListed;
    }

    public List<BucketCall> calls() {
      return billed;
    }

    /** Whether it has ended with an error. */
    public boolean hasFailed() {
      return hasFailed;
    }

    private <T> void serve(Function<ObjectStore, T> calls, CompletableFuture<T> response) {
      if (sentNanos < droppedBeforeNanos && !process.isAlive()) {
        return;
      }
      CompletableFuture<T> served =
          CompletableFuture.supplyAsync(() -> calls.apply(this), Runnable::run);
      hasFailed = served.isCompletedExceptionally();
      payers.forEach(payer -> payer.accept(this));
      if (process.isAlive()) {
        process.after(
            delayNanos() + movedBytes * nanosPerByte,
            () -> {
              watchers.forEach(watcher -> watcher.answered(this));
              Async.whenDone(
                  served,
                  (result, thrown) -> {
                    boolean _ =
                        thrown == null
                            ? response.complete(result)
                            : response.completeExceptionally(thrown);
                  });
            });
      }
    }

    /** A call that fails may still take effect. */
    private void call(BucketCall.Kind kind, String key, long bytes, Runnable effect) {
      billed.add(new BucketCall(kind, key, bytes));
      if (callsBeforeSwap >= 0 && callsBeforeSwap-- == 0) {
        hasMetSwap = true;
        harms++;
        isSwapped = !isSwapped;
        mounted = isSwapped ? new TreeMap<>() : objects;
      }
      boolean fails = failingShare > 0 && random.chance(failingShare);
      if (!fails || (failingShare < 1 && random.chance(0.5))) {
        effect.run();
      }
      if (fails) {
        throw ObjectStoreException.unavailable("it does not answer in time");
      }
    }

    @Override
    public void put(String key, Content content) {
      try (InputStream in = content.open()) {
        byte[] bytes = in.readAllBytes();
        movedBytes += bytes.length;
        call(BucketCall.Kind.PUT, key, bytes.length, () -> store(key, bytes, bytes));
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    private void store(String key, byte[] bytes, byte[] right) {
      boolean isMarker = MARKER.matcher(key).matches();
      marker = isMarker ? key.replace(ObjectKeys.COPY, "") : marker;
      boolean isMarked =
          mounted.containsKey(marker) || mounted.containsKey(marker + ObjectKeys.COPY);
      if (!hasMetSwap && (isMarker ? isSwapped : !isMarked && !key.contains("/probe-"))) {
        violations.add("G1", "a store without the marker gets no uploads", key);
      }
      Stored stored = new Stored(bytes, clock.wallMillis(loop.nowNanos()));
      Stored before = mounted.put(key, stored);
      if (isSwapped) {
        return;
      }
      if (!Arrays.equals(right, rightBytes.computeIfAbsent(key, _ -> right))) {
        violations.add("G2", "no key is written with two contents", key);
      } else if (isRight(key, stored)) {
        harmed.remove(key);
      } else if (isMarker && !isRight(key, before)) {
        // A damaged marker still marks its store.
        harmed.add(key);
      } else {
        violations.add("G13", "no damaged object is copied", key);
      }
      Matcher segment = SEGMENT.matcher(key);
      if (segment.matches()) {
        ledgers.of(Long.parseLong(segment.group(1))).uploaded(segment.group(2));
      }
      watchers.forEach(watcher -> watcher.written(key));
    }

    private Stored stored(String key) {
      Stored stored = mounted.get(key);
      if (stored == null) {
        throw ObjectStoreException.notFound(key);
      }
      return stored;
    }

    @Override
    public byte[] get(String key, long position, int length) {
      call(BucketCall.Kind.GET, key, length, () -> {});
      Stored stored = stored(key);
      if (position + length > stored.bytes().length) {
        throw ObjectStoreException.damaged(key, "it is too short");
      }
      movedBytes += length;
      found.add(key);
      if (length == stored.bytes().length && isRight(key, stored)) {
        readWhole.add(key);
      }
      return Arrays.copyOfRange(stored.bytes(), (int) position, (int) position + length);
    }

    @Override
    public void copy(String fromKey, String toKey) {
      call(
          BucketCall.Kind.PUT,
          toKey,
          0,
          () -> {
            byte[] bytes = stored(fromKey).bytes();
            store(toKey, bytes, isSwapped ? bytes : rightBytes(fromKey));
          });
    }

    @Override
    public List<Item> list(String folder) {
      call(BucketCall.Kind.LIST, folder, 0, () -> {});
      hasListed = true;
      List<Item> items = itemsIn(folder);
      for (int listed = PAGE_KEYS; listed < items.size(); listed += PAGE_KEYS) {
        billed.add(new BucketCall(BucketCall.Kind.LIST, folder, 0));
      }
      return items;
    }

    private List<Item> itemsIn(String folder) {
      return mounted.subMap(folder, folder + Character.MAX_VALUE).entrySet().stream()
          .map(object -> {
            String name = object.getKey().substring(folder.length());
            Stored stored = object.getValue();
            return name.contains("/")
                ? new Item(name.substring(0, name.indexOf('/') + 1), 0, 0)
                : new Item(name, stored.bytes().length, stored.writtenMs());
          })
          .distinct()
          .toList();
    }

    @Override
    public void delete(String key) {
      call(
          BucketCall.Kind.DELETE,
          key,
          0,
          () -> {
            Stored removed = mounted.remove(key);
            if (removed == null || isSwapped) {
              return;
            }
            Matcher segment = SEGMENT.matcher(key);
            if (segment.matches()) {
              ledgers.of(Long.parseLong(segment.group(1))).swept(segment.group(2));
            }
            watchers.forEach(watcher -> watcher.deleted(this, key, isRight(key, removed)));
            if (forgetsDeleted) {
              rightBytes.remove(key);
            }
          });
    }
  }
}
