// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.mirror;

import com.google.common.collect.Sets;
import dev.almadia.broker.core.MirrorCode;
import dev.almadia.broker.core.SafeText;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metrics.Metric;
import dev.almadia.broker.mirror.core.MirrorGaps;
import dev.almadia.broker.mirror.core.MirrorStatus;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.internal.v1.MirrorReport;
import dev.almadia.v1.MirrorGap;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;

/**
 * The metrics of the mirrored partitions that this broker leads, and on the metadata leader those
 * of the gaps, by topic. Timer thread only.
 */
final class MirrorMeters {
  private static final long ROUND_NANOS = TimeUnit.SECONDS.toNanos(1);

  record Name(String mirror, String topic) {
    static Name of(TopicImage topic) {
      return new Name(topic.origin().getMirror(), topic.name());
    }

    static Name of(String mirror, MirrorGap gap) {
      return new Name(mirror, gap.getTopic().isEmpty() ? "*" : SafeText.of(gap.getTopic()));
    }
  }

  /** A topic's most serious gap, and since when it has had any. */
  record Lack(MirrorGap gap, long sinceMs) {
    /** It counts as one stopped partition, unless the partitions' leaders count it. */
    boolean isStop() {
      return MirrorGaps.isBlocked(gap)
          && (gap.getTopic().isEmpty() || !MirrorCode.stops(gap.getNote()));
    }
  }

  private final class Series {
    final AtomicLong lagRecords = new AtomicLong();
    final AtomicLong lagMs = new AtomicLong();
    final AtomicLong stopped = new AtomicLong();
    final AtomicLong incompleteMs = new AtomicLong();
    final AtomicLong bytes = new AtomicLong();
    final List<Meter> meters;

    Series(Name name) {
      MeterRegistry registry = broker.meters();
      String[] labels = {name.mirror, name.topic};
      meters =
          List.of(
              Metric.MIRROR_LAG_RECORDS.register(
                  registry, lagRecords, AtomicLong::doubleValue, labels),
              Metric.MIRROR_LAG_SECONDS.register(
                  registry, lagMs, millis -> millis.get() / 1000.0, labels),
              Metric.MIRROR_STOPPED_PARTITIONS.register(
                  registry, stopped, AtomicLong::doubleValue, labels),
              Metric.MIRROR_INCOMPLETE_SECONDS.register(
                  registry, incompleteMs, millis -> millis.get() / 1000.0, labels),
              Metric.MIRROR_BYTES.register(registry, bytes, AtomicLong::doubleValue, labels));
    }
  }

  private final BrokerContext broker;
  private final Map<Name, Series> served = new HashMap<>();
  private Map<Name, Lack> lacks = Map.of();
  private long updatedNanos;

  MirrorMeters(BrokerContext broker) {
    this.broker = broker;
    updatedNanos = broker.nanoTime();
  }

  void setLacks(Map<Name, Lack> newest) {
    lacks = newest;
  }

  void copied(TopicImage topic, long bytes) {
    served.computeIfAbsent(Name.of(topic), Series::new).bytes.addAndGet(bytes);
  }

  void update(Collection<MirrorDuty> duties) {
    if (broker.nanoTime() - updatedNanos < ROUND_NANOS) {
      return;
    }
    updatedNanos = broker.nanoTime();
    Map<Name, List<MirrorDuty>> byName =
        duties.stream()
            .filter(duty -> duty.topic().isMirrored())
            .collect(Collectors.groupingBy(duty -> Name.of(duty.topic())));
    Set<Name> names = Sets.union(byName.keySet(), lacks.keySet());
    for (Name gone : Sets.difference(served.keySet(), names).immutableCopy()) {
      Objects.requireNonNull(served.remove(gone)).meters.forEach(broker.meters()::remove);
    }
    for (Name name : names) {
      List<MirrorDuty> led = byName.getOrDefault(name, List.of());
      List<MirrorReport> reports = led.stream().map(MirrorDuty::report).toList();
      long ageMs = led.isEmpty() ? 0 : MirrorStatus.ageMs(led.get(0).topic(), broker.wallMillis());
      Series series = served.computeIfAbsent(name, Series::new);
      series.lagRecords.set(
          reports.stream().mapToLong(report -> MirrorStatus.lagRecords(report.getState())).sum());
      series.lagMs.set(
          reports.stream()
              .mapToLong(report -> report.hasLagMs() ? report.getLagMs() : ageMs)
              .max()
              .orElse(0));
      Lack lack = lacks.get(name);
      series.incompleteMs.set(lack == null ? 0 : Math.max(0, broker.wallMillis() - lack.sinceMs));
      series.stopped.set(
          reports.stream().filter(report -> MirrorCode.stops(report.getNote())).count()
              + (lack != null && lack.isStop() ? 1 : 0));
    }
  }
}
