// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metrics;

import dev.almadia.broker.metadata.core.ImageDiff;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.topics.TopicNames;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.function.ToDoubleFunction;

/**
 * Counts records and bytes by topic. Any thread. Counting neither allocates nor locks, except for
 * the first batch of a topic.
 *
 * <p>The leader counts a write, and the replica that reads the log counts a read. A broker that
 * only forwards counts nothing, so the sum over all brokers is the cluster's traffic.
 */
public final class TopicTraffic {
  /** Topics with series of their own; each costs Prometheus four series per broker. */
  static final int SERVED_TOPICS_MAX = 1_000;

  /** Totals since the start of the broker or the creation of the topic. */
  public record Counts(long recordsIn, long bytesIn, long recordsOut, long bytesOut) {
    public static final Counts ZERO = new Counts(0, 0, 0, 0);
  }

  private final Supplier<MetadataImage> images;
  private final Counters total = new Counters(0);

  /** At most one entry for each topic in the metadata. */
  private final Map<String, Counters> topics = new ConcurrentHashMap<>();

  TopicTraffic(Supplier<MetadataImage> images) {
    this.images = images;
  }

  /** Counts records that a leader on this broker has stored. */
  public void written(TopicImage topic, long records, long bytes) {
    total.written(records, bytes);
    countersOf(topic).written(records, bytes);
  }

  /** Counts records that a replica on this broker has read for a client. */
  public void read(TopicImage topic, long records, long bytes) {
    total.read(records, bytes);
    countersOf(topic).read(records, bytes);
  }

  private Counters countersOf(TopicImage topic) {
    Counters known = topics.get(topic.name());
    return known != null && known.topicId == topic.topicId() ? known : add(topic);
  }

  /** A call can outlive its topic. Its counters must not return, nor replace a successor's. */
  private synchronized Counters add(TopicImage topic) {
    Counters fresh = new Counters(topic.topicId());
    return exists(topic.name(), fresh) && !TopicNames.isInternal(topic.name())
        ? topics.merge(topic.name(), fresh, (old, _) -> old.topicId == fresh.topicId ? old : fresh)
        : fresh;
  }

  /** Drops the counters of deleted topics. Call it after the metadata has changed. */
  public synchronized void removeDeletedTopics(ImageDiff diff) {
    for (var change : diff.topics()) {
      TopicImage former = change.before();
      if (former != null) {
        topics.computeIfPresent(
            former.name(), (name, counters) -> exists(name, counters) ? counters : null);
      }
    }
  }

  private boolean exists(String name, Counters counters) {
    TopicImage topic = images.get().topic(name);
    return topic != null && topic.topicId() == counters.topicId;
  }

  /** The traffic of all topics, including deleted ones. */
  public Counts total() {
    return total.counts();
  }

  /** The topics that have had traffic on this broker, sorted by name. */
  public Map<String, Counts> byTopic() {
    Map<String, Counts> counts = new TreeMap<>();
    topics.forEach((name, counters) -> counts.put(name, counters.counts()));
    return counts;
  }

  /**
   * Serves the oldest topics, which are the same on all brokers. Idle topics have zeros, because
   * rate() would miss the first records of a series that starts with them.
   */
  void writeTo(Exposition page) {
    List<TopicImage> all =
        images.get().topics().values().stream()
            .filter(topic -> !TopicNames.isInternal(topic.name()))
            .sorted(Comparator.comparingLong(TopicImage::topicId))
            .toList();
    Map<String, Counts> served = new TreeMap<>();
    for (TopicImage topic : all.subList(0, Math.min(all.size(), SERVED_TOPICS_MAX))) {
      Counters counters = topics.get(topic.name());
      served.put(topic.name(), counters == null ? Counts.ZERO : counters.counts());
    }
    page.single(Metric.TOPICS, all.size());
    page.single(Metric.TOPICS_OMITTED, all.size() - served.size());
    write(page, Metric.RECORDS_IN, Metric.TOPIC_RECORDS_IN, served, Counts::recordsIn);
    write(page, Metric.BYTES_IN, Metric.TOPIC_BYTES_IN, served, Counts::bytesIn);
    write(page, Metric.RECORDS_OUT, Metric.TOPIC_RECORDS_OUT, served, Counts::recordsOut);
    write(page, Metric.BYTES_OUT, Metric.TOPIC_BYTES_OUT, served, Counts::bytesOut);
  }

  private void write(
      Exposition page,
      Metric ofBroker,
      Metric ofTopic,
      Map<String, Counts> served,
      ToDoubleFunction<Counts> value) {
    page.single(ofBroker, value.applyAsDouble(total()));
    page.begin(ofTopic);
    served.forEach((topic, counts) -> page.sample(ofTopic, value.applyAsDouble(counts), topic));
  }

  private static final class Counters {
    private final long topicId;
    private final AtomicLong recordsIn = new AtomicLong();
    private final AtomicLong bytesIn = new AtomicLong();
    private final AtomicLong recordsOut = new AtomicLong();
    private final AtomicLong bytesOut = new AtomicLong();

    Counters(long topicId) {
      this.topicId = topicId;
    }

    void written(long records, long bytes) {
      recordsIn.addAndGet(records);
      bytesIn.addAndGet(bytes);
    }

    void read(long records, long bytes) {
      recordsOut.addAndGet(records);
      bytesOut.addAndGet(bytes);
    }

    Counts counts() {
      return new Counts(recordsIn.get(), bytesIn.get(), recordsOut.get(), bytesOut.get());
    }
  }
}
