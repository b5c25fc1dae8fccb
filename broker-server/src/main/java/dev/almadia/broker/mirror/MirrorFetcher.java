// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.mirror;

import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.MirrorCode;
import dev.almadia.broker.core.MirrorErrors;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.mirror.core.MirrorSpecs;
import dev.almadia.broker.mirror.core.SourcePartition;
import dev.almadia.broker.mirror.core.SourceTopic;
import dev.almadia.broker.partition.core.mirror.FetchPlan;
import dev.almadia.broker.partition.core.mirror.Fetched;
import dev.almadia.broker.partition.core.mirror.MirrorEntry;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.ReadPool;
import dev.almadia.internal.v1.StoredMirror;
import dev.almadia.v1.Mirror;
import dev.almadia.v1.MirrorNote;
import dev.almadia.v1.TopicConfig;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Fetches the partitions of one mirror that this broker leads. It has one fetch in flight to each
 * of the source's brokers, while the previous answer commits. Timer thread only.
 */
final class MirrorFetcher {
  private static final int FETCH_BYTES_MAX = 4 << 20;
  private static final int FETCH_BYTES_MIN = 16 << 10;
  private static final int WAIT_MS = 500;

  /** A partition that was left out while it commits must not wait for the idle ones. */
  private static final int SHORT_WAIT_MS = 5;

  /**
   * A fetch names all its partitions, so small answers are spaced by a millisecond for this many.
   */
  private static final int PARTITIONS_PER_MS = 10;

  private static final long SPACING_MS = 5;
  private static final long DESCRIBE_NANOS = TimeUnit.SECONDS.toNanos(5);
  private static final long DESCRIBE_SOON_NANOS = TimeUnit.MILLISECONDS.toNanos(300);

  private final BrokerContext broker;
  private final String name;
  private final Sources sources;
  private final LongSupplier freeBytes;
  private final ReadPool lane;

  /**
   * Those that have just got records come last, because a source fills its answer in this order.
   */
  private final Set<MirrorDuty> duties = new LinkedHashSet<>();

  /** The source's brokers that have a fetch in flight. */
  private final Set<String> busy = new HashSet<>();

  /**
   * The ids of the topics here that the description was asked for. It says nothing about later
   * ones.
   */
  private Set<Long> describedIds = Set.of();

  private Decision<MirrorSource.Description> description =
      Decision.accept(new MirrorSource.Description("", new TreeMap<>()));
  private long describedNanos;
  private boolean isDescribing;
  private boolean isOutdated;
  private boolean waitsForCommit;

  /** The mirror's rate allows the next fetch then. */
  private long paidNanos;

  private record Asked(MirrorDuty duty, FetchPlan plan, TopicConfig config) {}

  MirrorFetcher(BrokerContext broker, String name, Sources sources, LongSupplier freeBytes) {
    this.broker = broker;
    this.name = name;
    this.sources = sources;
    this.freeBytes = freeBytes;
    lane = broker.readPool().newLane();
    paidNanos = broker.nanoTime();
    describedNanos = paidNanos - DESCRIBE_NANOS;
  }

  void add(MirrorDuty duty) {
    duties.add(duty);
  }

  void remove(MirrorDuty duty) {
    duties.remove(duty);
  }

  boolean isUnused() {
    return duties.isEmpty();
  }

  void onCommit() {
    if (waitsForCommit) {
      waitsForCommit = false;
      Async.schedule(broker, this::fetch, 0);
    }
  }

  /** Starts the fetches that are due. */
  void fetch() {
    StoredMirror stored = broker.image().mirrors().get(name);
    if (stored == null || duties.isEmpty() || broker.isStopping()) {
      return;
    }
    Map<String, Map<MirrorDuty, SourcePartition>> byLeader = new TreeMap<>();
    for (MirrorDuty duty : List.copyOf(duties)) {
      SourcePartition partition = duty.mayFetch() ? locate(duty) : null;
      if (partition != null && !busy.contains(partition.leader())) {
        byLeader
            .computeIfAbsent(partition.leader(), leader -> new LinkedHashMap<>())
            .put(duty, partition);
      }
    }
    describeIfDue(stored.getMirror());
    // All of the source's brokers share the free memory, and half a second of the rate.
    long share =
        Math.min(freeBytes.getAsLong(), MirrorSpecs.bytesPerSecond(stored.getMirror()) / 2)
            / Math.max(1, busy.size() + byLeader.size());
    int bytesMax = (int) Math.max(FETCH_BYTES_MIN, Math.min(FETCH_BYTES_MAX, share));
    byLeader.forEach((leader, partitions) -> {
      boolean leavesOut = partitions.keySet().removeIf(MirrorDuty::isCommitting);
      if (partitions.isEmpty() || freeBytes.getAsLong() <= 0) {
        waitsForCommit = true;
      } else {
        send(stored.getMirror(), leader, partitions, bytesMax, leavesOut ? SHORT_WAIT_MS : WAIT_MS);
      }
    });
  }

  /** Finds a duty's partition on the source, or tells the duty why there is none. */
  private @Nullable SourcePartition locate(MirrorDuty duty) {
    TopicImage topic = duty.topic();
    if (!describedIds.contains(topic.topicId())) {
      isOutdated = true;
      return null;
    }
    SourceTopic found =
        description.isRefused() ? null : description.value().topics().get(topic.name());
    MirrorNote obstacle =
        description.isRefused()
            ? MirrorErrors.noteOf(description.error(), MirrorCode.SOURCE_UNREACHABLE)
            : SourceTopic.mismatch(topic, found);
    if (obstacle == null) {
      SourcePartition partition = Objects.requireNonNull(found).partition(duty.number());
      if (!partition.leader().isEmpty()) {
        return partition;
      }
      obstacle = MirrorCode.SOURCE_UNREACHABLE.note("it has no leader on the source");
    }
    isOutdated |= !MirrorCode.stops(obstacle);
    FetchPlan plan = duty.beginFetch();
    duty.endFetch(
        plan, Decision.accept(plan.take(new Fetched.Failed(obstacle), 0, topic.config())));
    return null;
  }

  private void describeIfDue(Mirror mirror) {
    if (isDescribing
        || broker.nanoTime() - describedNanos
            < (isOutdated ? DESCRIBE_SOON_NANOS : DESCRIBE_NANOS)) {
      return;
    }
    Map<Long, String> topics = new TreeMap<>();
    duties.forEach(duty -> topics.put(duty.topic().topicId(), duty.topic().name()));
    Async.onTimer(
        broker,
        sources.of(mirror).describe(new TreeSet<>(topics.values())),
        answer -> {
          description = answer;
          describedIds = topics.keySet();
          describedNanos = broker.nanoTime();
          isDescribing = false;
          isOutdated = false;
          fetch();
        });
    isDescribing = true;
  }

  private void send(
      Mirror mirror,
      String leader,
      Map<MirrorDuty, SourcePartition> partitions,
      int bytesMax,
      int waitMs) {
    MirrorSource source = sources.of(mirror);
    List<Asked> asked = new ArrayList<>();
    List<MirrorSource.Read> reads = new ArrayList<>();
    partitions.forEach((duty, partition) -> {
      FetchPlan plan = duty.beginFetch();
      asked.add(new Asked(duty, plan, duty.topic().config()));
      reads.add(new MirrorSource.Read(partition, plan.offset()));
    });
    busy.add(leader);
    long askedMs = broker.wallMillis();
    long askedNanos = broker.nanoTime();
    Async.onTimer(
        broker,
        Async.decided(source.fetch(reads, bytesMax, waitMs))
            .thenCompose(answer -> lane.supply(() -> take(asked, answer, askedMs))),
        steps -> {
          long bytes = append(asked, steps);
          long spacingMs = bytes < bytesMax / 8 ? SPACING_MS + asked.size() / PARTITIONS_PER_MS : 0;
          Async.schedule(
              broker,
              () -> {
                busy.remove(leader);
                fetch();
              },
              Math.max(spacingMs, pay(mirror, bytes, askedNanos)));
        });
  }

  /** Read pool only. */
  private static List<FetchPlan.Step> take(
      List<Asked> asked, Decision<List<Fetched>> answer, long askedMs) {
    List<FetchPlan.Step> steps = new ArrayList<>();
    for (Asked one : asked) {
      Fetched fetched =
          answer.isRefused()
              ? new Fetched.Failed(
                  MirrorErrors.noteOf(answer.error(), MirrorCode.SOURCE_UNREACHABLE))
              : answer.value().get(steps.size());
      steps.add(one.plan.take(fetched, askedMs, one.config));
    }
    return steps;
  }

  /** Returns the bytes of all entries. */
  private long append(List<Asked> asked, Decision<List<FetchPlan.Step>> steps) {
    long bytes = 0;
    for (int i = 0; i < asked.size(); i++) {
      int item = i;
      MirrorDuty duty = asked.get(i).duty;
      duty.endFetch(asked.get(i).plan, steps.map(all -> all.get(item)));
      if (!steps.isRefused()) {
        FetchPlan.Step step = steps.value().get(i);
        long copied = step.entries().stream().mapToLong(MirrorEntry::recordBytes).sum();
        bytes += copied;
        isOutdated |= MirrorCode.SOURCE_UNREACHABLE.isOf(step.note());
        if (copied > 0 && duties.remove(duty)) {
          duties.add(duty);
        }
      }
    }
    return bytes;
  }

  /** Charges bytes to the mirror's rate, and returns the pause that they cost. */
  private long pay(Mirror mirror, long bytes, long askedNanos) {
    paidNanos +=
        Math.max(0, askedNanos - paidNanos)
            + TimeUnit.SECONDS.toNanos(bytes) / MirrorSpecs.bytesPerSecond(mirror);
    return TimeUnit.NANOSECONDS.toMillis(paidNanos - broker.nanoTime());
  }
}
