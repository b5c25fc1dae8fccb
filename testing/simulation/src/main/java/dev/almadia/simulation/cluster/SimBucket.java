// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.cluster;

import dev.almadia.broker.config.ObjectStoreConfig;
import dev.almadia.broker.partition.core.segment.ObjectKeys;
import dev.almadia.broker.partition.core.segment.TieringRules;
import dev.almadia.broker.partition.tier.Backups;
import dev.almadia.broker.partition.tier.ObjectRequests;
import dev.almadia.broker.partition.tier.ObjectRequests.Lane;
import dev.almadia.broker.routing.Async;
import dev.almadia.internal.v1.Segment;
import dev.almadia.simulation.check.SegmentChecks;
import dev.almadia.simulation.check.Violations;
import dev.almadia.simulation.kernel.EventLoop;
import dev.almadia.simulation.kernel.SimClock;
import dev.almadia.simulation.kernel.SimProcess;
import dev.almadia.simulation.kernel.SimRandom;
import dev.almadia.storage.objects.Content;
import dev.almadia.storage.objects.ObjectStore;
import dev.almadia.storage.objects.ObjectStoreException;
import dev.almadia.storage.objects.StoreAddress;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The object store of a simulated cluster. It delays and fails requests, loses responses, and
 * serves requests whose sender has died.
 */
public final class SimBucket implements ObjectStore {
  private static final long NANOS_PER_MILLI = 1_000_000;
  private static final Pattern SEGMENT = Pattern.compile("[^/]+/(\\d+)/([^/]+)\\.segment");
  private static final Pattern MANIFEST = Pattern.compile("([^/]+)/(\\d+)/manifests/.+");

  @SuppressWarnings("ArrayRecordComponent") // equality is never asked for
  private record Stored(byte[] bytes, long writtenMs) {}

  private final EventLoop loop;
  private final SimRandom random;
  private final Violations violations;
  private final SegmentChecks ledgers;
  private final ObjectStoreConfig config;
  private final SimClock clock = new SimClock(0, 0);
  private final NavigableMap<String, Stored> objects = new TreeMap<>();

  private double failingShare;
  private int delayMillisMax = 5;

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

  ObjectStoreConfig config() {
    return config;
  }

  /**
   * From now on this share of the calls fails, and a request and its response each take up to this
   * long.
   */
  public void behave(double failingShare, int delayMillisMax) {
    this.failingShare = failingShare;
    this.delayMillisMax = delayMillisMax;
  }

  ObjectRequests requestsOf(SimProcess process) {
    return new ObjectRequests() {
      @Override
      public <T> CompletableFuture<T> submit(Lane lane, Function<ObjectStore, T> request) {
        CompletableFuture<T> response = new CompletableFuture<>();
        loop.after(
            delayNanos(),
            () -> {
              CompletableFuture<T> served =
                  CompletableFuture.supplyAsync(() -> request.apply(SimBucket.this), Runnable::run);
              if (process.isAlive()) {
                process.after(
                    delayNanos(),
                    () ->
                        Async.whenDone(
                            served,
                            (result, thrown) -> {
                              boolean unused =
                                  thrown == null
                                      ? response.complete(result)
                                      : response.completeExceptionally(thrown);
                            }));
              }
            });
        return response;
      }
    };
  }

  private long delayNanos() {
    return random.between(0, delayMillisMax * NANOS_PER_MILLI);
  }

  /** A call that fails may still take effect. */
  private void call(Runnable effect) {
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
      call(() -> store(key, bytes));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void store(String key, byte[] bytes) {
    Stored before = objects.put(key, new Stored(bytes, clock.wallMillis(loop.nowNanos())));
    if (before != null && !Arrays.equals(before.bytes(), bytes)) {
      violations.add("G2", "no key is written with two contents", key);
    }
    Matcher segment = SEGMENT.matcher(key);
    if (segment.matches()) {
      ledgers.of(Long.parseLong(segment.group(1))).uploaded(segment.group(2));
    }
    Matcher manifest = MANIFEST.matcher(key);
    if (manifest.matches()) {
      checkManifest(manifest.group(1), Long.parseLong(manifest.group(2)));
    }
  }

  private Stored stored(String key) {
    call(() -> {});
    Stored found = objects.get(key);
    if (found == null) {
      throw ObjectStoreException.notFound(key);
    }
    return found;
  }

  @Override
  public byte[] get(String key, long position, int length) {
    byte[] bytes = stored(key).bytes();
    if (position + length > bytes.length) {
      throw ObjectStoreException.damaged(key, "it is too short");
    }
    return Arrays.copyOfRange(bytes, (int) position, (int) position + length);
  }

  @Override
  public void copy(String fromKey, String toKey) {
    byte[] bytes = stored(fromKey).bytes();
    call(() -> store(toKey, bytes));
  }

  @Override
  public List<Item> list(String folder) {
    call(() -> {});
    return objects.subMap(folder, folder + Character.MAX_VALUE).entrySet().stream()
        .map(
            object -> {
              String name = object.getKey().substring(folder.length());
              return name.contains("/")
                  ? new Item(name.substring(0, name.indexOf('/') + 1), 0, 0)
                  : new Item(name, object.getValue().bytes().length, object.getValue().writtenMs());
            })
        .distinct()
        .toList();
  }

  @Override
  public void delete(String key) {
    call(
        () -> {
          Matcher segment = SEGMENT.matcher(key);
          if (objects.remove(key) != null && segment.matches()) {
            long groupId = Long.parseLong(segment.group(1));
            ledgers.of(groupId).swept(segment.group(2));
            checkManifest(key.substring(0, key.indexOf('/')), groupId);
          }
        });
  }

  /** A partition's newest manifest, read without faults. */
  public TieringRules.Manifest manifest(String clusterId, long groupId) {
    double share = failingShare;
    failingShare = 0;
    try {
      return Backups.manifest(this, new ObjectKeys(clusterId), groupId, "");
    } finally {
      failingShare = share;
    }
  }

  private void checkManifest(String clusterId, long groupId) {
    TieringRules.Manifest newest = manifest(clusterId, groupId);
    for (Segment segment : newest.list().uploadedPart().segments()) {
      if (segment.getSource().isEmpty()
          && !objects.containsKey(newest.keys().segment(groupId, segment))) {
        violations.add(
            "G1",
            "the newest manifest can be restored",
            newest.key() + " lacks " + segment.getName());
      }
    }
  }
}
