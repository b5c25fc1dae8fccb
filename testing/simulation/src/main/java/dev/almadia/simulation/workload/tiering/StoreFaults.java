// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.tiering;

import dev.almadia.broker.metadata.core.topics.TopicTiering;
import dev.almadia.broker.partition.core.segment.ObjectKeys;
import dev.almadia.simulation.cluster.SimBucket;
import dev.almadia.simulation.cluster.SimCluster;
import dev.almadia.simulation.kernel.SimRandom;
import dev.almadia.simulation.workload.Caller;
import dev.almadia.simulation.workload.Pace;
import dev.almadia.v1.MarkObjectStoreRequest;
import dev.almadia.v1.TopicServiceGrpc;
import java.util.List;

/**
 * The faults of the object store, of which each seed draws some. An operator marks the store again
 * when both copies of the marker are harmed.
 */
final class StoreFaults {
  private static final int CALM_MILLIS = 5;

  /** 20 kB a second. */
  private static final long SLOW_NANOS_PER_BYTE = 50_000;

  private static final int HARMS_MAX = 16;
  private static final long MARK_MILLIS = 20_000;

  private final Backup backup;
  private final SimCluster cluster;
  private final SimBucket bucket;
  private final Caller caller;
  private final SimRandom random;
  private int harms;

  /** An operator who marks a swapped store makes it the real one, so no swap follows. */
  private boolean hasMarked;

  StoreFaults(Backup backup, Caller caller) {
    this.backup = backup;
    this.cluster = backup.cluster;
    this.bucket = backup.bucket;
    this.caller = caller;
    this.random = caller.random();
  }

  void start() {
    new Pace(caller, 2_000, this::behave).start();
    sometimes(0.6, 800, this::harmSegment);
    sometimes(0.4, 1_500, this::harmManifest);
    sometimes(0.3, 2_500, () -> harmDocument(backup.newestIn(backup.keys.catalogs()), "catalog"));
    sometimes(0.25, 4_000, () -> harmDocument(backup.keys.marker(), "marker"));
    sometimes(0.3, 2_500, this::swap);
    sometimes(0.6, 3_000, () -> bucket.holdCopies(random.chance(0.8)));
    tendMarker();
  }

  private void sometimes(double shareOfSeeds, long pauseMillis, Runnable fault) {
    if (random.chance(shareOfSeeds)) {
      new Pace(caller, pauseMillis, fault).start();
    }
  }

  /** Whether any object was lost or damaged. */
  boolean hasHarmed() {
    return harms > 0;
  }

  /** Ends all faults, but for held copies and what is lost. */
  void heal() {
    bucket.behave(0, CALM_MILLIS, 0);
    bucket.mount();
  }

  private void behave() {
    bucket.behave(
        random.pick(List.of(0.0, 0.0, 0.0, 0.0, 0.0, 0.0, 0.05, 0.2, 1.0)),
        random.pick(List.of(CALM_MILLIS, CALM_MILLIS, CALM_MILLIS, 100, 100, 2_000)),
        random.chance(0.15) ? SLOW_NANOS_PER_BYTE : 0);
  }

  private void swap() {
    if (bucket.maySwap() && random.chance(0.5)) {
      bucket.mount();
    } else if (!hasMarked) {
      note("store", "swapped", "");
      bucket.swapSoon();
    }
  }

  /** The newest segments are those whose files are about to go, or which have replaced others. */
  private void harmSegment() {
    List<Backup.Listed> uploaded = backup.uploaded();
    if (!uploaded.isEmpty()) {
      List<Backup.Listed> held =
          uploaded.stream().filter(one -> backup.hasFile(one, cluster.deployed())).toList();
      harm(random.pick(held.isEmpty() || random.chance(0.4) ? uploaded : held).key(), "segment");
    }
  }

  /** A restore that has begun needs its source's manifest, which nobody may write again. */
  private void harmManifest() {
    boolean isRestoring =
        cluster.image().partitionsByRaftGroup().values().stream()
            .anyMatch(placed ->
                TopicTiering.adopts(placed.topic().config(), placed.partition().partition())
                    && !backup.isAdopted(placed.partition().raftGroupId()));
    if (!isRestoring) {
      String manifest = backup.newestIn(backup.keys.manifests(random.pick(backup.groups())));
      List<String> pages = backup.pagesOf(manifest);
      if (!pages.isEmpty() && random.chance(0.5)) {
        harmDocument(random.pick(pages), "page");
      } else {
        harmDocument(manifest, "manifest");
      }
    }
  }

  private void harmDocument(String key, String kind) {
    List<String> copies = List.of(key, key + ObjectKeys.COPY);
    if (!key.isEmpty()) {
      (random.chance(0.5) ? copies : List.of(random.pick(copies))).forEach(one -> harm(one, kind));
    }
  }

  private void harm(String key, String kind) {
    if (harms < HARMS_MAX) {
      harms++;
      note(kind, "harmed", key);
      bucket.harm(key);
    }
  }

  private void note(String kind, String what, String key) {
    cluster.world().trace().note(0, kind + " " + what, key);
    caller.world().counts().add(kind, what);
  }

  /** The command needs all brokers. Without them, the operator may put the marker back by hand. */
  private void tendMarker() {
    String marker = backup.keys.marker();
    Runnable again = () -> caller.process().afterMillis(random.between(1, 3_000), this::tendMarker);
    if (bucket.isIntact(marker) || bucket.isIntact(marker + ObjectKeys.COPY) || bucket.maySwap()) {
      again.run();
      return;
    }
    hasMarked = true;
    caller.call(
        TopicServiceGrpc.getMarkObjectStoreMethod(),
        MarkObjectStoreRequest.getDefaultInstance(),
        new Caller.Ask("MarkObjectStore", caller.anyBroker(), MARK_MILLIS, false),
        response -> {
          note("store", "marked", "");
          again.run();
        },
        problem -> {
          if (!isWhole() && random.chance(0.5)) {
            bucket.putBack(marker);
          }
          again.run();
        });
  }

  private boolean isWhole() {
    return cluster.image().brokers().keySet().stream()
        .map(id -> cluster.broker(id).running())
        .allMatch(running ->
            running != null
                && cluster.image().brokers().keySet().stream()
                    .allMatch(id -> id == running.brokerId() || running.isReachable(id)));
  }
}
