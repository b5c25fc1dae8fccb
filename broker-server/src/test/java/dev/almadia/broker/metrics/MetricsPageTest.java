// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import dev.almadia.broker.core.Lineage;
import dev.almadia.broker.metadata.core.ImageDiff;
import dev.almadia.broker.metadata.core.MetadataGroupImage;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.Skips;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.access.AccessImage;
import dev.almadia.broker.metrics.GroupLagMeters.Lag;
import dev.almadia.broker.metrics.TopicTraffic.Counts;
import dev.almadia.v1.TopicConfig;
import io.micrometer.core.instrument.binder.system.ProcessorMetrics;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class MetricsPageTest {
  private final TreeMap<String, TopicImage> topics = new TreeMap<>();
  private final Measurements measurements = Measurements.of(this::image);
  private final TopicTraffic traffic = measurements.traffic();
  private final PrometheusMeterRegistry meters =
      new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
  private final MetricsPage page = new MetricsPage(meters, measurements);
  private long lastTopicId;

  private MetadataImage image() {
    return new MetadataImage(
        0,
        "",
        new TreeMap<>(),
        new TreeMap<>(topics),
        new TreeMap<>(),
        0,
        MetadataGroupImage.NONE,
        new TreeMap<>(),
        true,
        List.of(),
        new TreeMap<>(),
        List.of(),
        0,
        "",
        AccessImage.EMPTY,
        new TreeMap<>(),
        Lineage.EMPTY,
        Skips.NONE,
        0,
        new TreeMap<>(),
        MetadataImage.NO_TOPIC_DEFAULTS);
  }

  private TopicImage create(String name) {
    topics.put(
        name,
        new TopicImage(
            name,
            ++lastTopicId,
            1,
            TopicConfig.getDefaultInstance(),
            Map.of(),
            List.of(),
            0,
            0,
            0,
            "",
            List.of()));
    return topics.get(name);
  }

  private List<String> lines(String prefix) {
    return page.scrape().lines().filter(line -> line.startsWith(prefix)).toList();
  }

  @Test
  void namesThatBreakPrometheusRulesAreLeftOut() {
    new ProcessorMetrics().bindTo(meters);

    assertThat(page.scrape())
        .doesNotContain("system_cpu_count", "process_cpu_time_ns")
        .contains("\nprocess_cpu_usage ");
  }

  @Test
  void seriesEndWithTheirTopicEvenIfACallOutlivesIt() {
    TopicImage orders = create("orders");
    traffic.written(orders, 2, 20);
    measurements.groupLag().replace(List.of(new Lag("billing", "orders", 2, 1, 0)), 0);

    MetadataImage before = image();
    topics.clear();
    traffic.removeDeletedTopics(ImageDiff.between(before, image()));
    traffic.read(orders, 1, 10);

    assertThat(traffic.byTopic()).isEmpty();
    assertThat(page.scrape()).doesNotContain("orders");
    assertThat(traffic.total()).isEqualTo(new Counts(2, 20, 1, 10));
  }

  @Test
  void aNewTopicOfTheSameNameStartsAtZero() {
    TopicImage old = create("orders");
    traffic.written(old, 5, 50);

    traffic.written(create("orders"), 1, 10);
    traffic.written(old, 5, 50);

    assertThat(traffic.byTopic()).isEqualTo(Map.of("orders", new Counts(1, 10, 0, 0)));
  }

  @Test
  void onlyTheOldestTopicsHaveSeries() {
    for (int i = 0; i < TopicTraffic.SERVED_TOPICS_MAX; i++) {
      create("old-" + i);
    }

    traffic.written(create("new"), 7, 70);

    assertThat(lines("almadia_topic_in_records"))
        .hasSize(TopicTraffic.SERVED_TOPICS_MAX)
        .allMatch(line -> line.endsWith("} 0"));
    assertThat(lines("almadia_"))
        .contains("almadia_topics_omitted 1", "almadia_in_records_total 7");
    assertThat(traffic.byTopic()).containsKey("new");
  }

  @Test
  void theBoundDoesNotHideALateGroup() {
    create("orders");
    List<Lag> lags = new ArrayList<>();
    for (int i = 0; i < GroupLagMeters.SERVED_MAX; i++) {
      lags.add(new Lag("healthy-" + i, "orders", 9_000, 1, 0));
    }
    lags.add(new Lag("late", "orders", 1, 400.5, 0));

    measurements.groupLag().replace(lags, 7);

    assertThat(lines("almadia_group_lag_seconds"))
        .hasSize(GroupLagMeters.SERVED_MAX)
        .contains("almadia_group_lag_seconds{group=\"late\",topic=\"orders\"} 400.5");
    assertThat(lines("almadia_")).contains("almadia_group_lags_omitted 8");
  }

  @Test
  void labelValuesAreEscaped() {
    create("t");

    measurements.groupLag().replace(List.of(new Lag("a\"\\\n", "t", 3, 0, 0)), 0);

    assertThat(lines("almadia_group_lag_records"))
        .containsExactly("almadia_group_lag_records{group=\"a\\\"\\\\\\n\",topic=\"t\"} 3");
  }

  @Test
  void countingAllocatesNothing() {
    TopicImage orders = create("orders");
    traffic.written(orders, 1, 1);
    ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    int rounds = 100_000;
    long before = threads.getCurrentThreadAllocatedBytes();

    for (int i = 0; i < rounds; i++) {
      traffic.written(orders, i, i);
      traffic.read(orders, i, i);
      measurements.latencies().produce().record(i);
    }

    assertThat((threads.getCurrentThreadAllocatedBytes() - before) / rounds).isZero();
  }

  @Test
  void abandonedGroupsGiveWayToThoseWithMembersOrNewerCommits() {
    create("orders");
    List<Lag> lags = new ArrayList<>();
    for (int i = 0; i < GroupLagMeters.SERVED_MAX; i++) {
      lags.add(new Lag("abandoned-" + i, "orders", 9_000, 90_000, 90_000));
    }
    lags.add(new Lag("stuck", "orders", 1, 400, 0));
    lags.add(new Lag("crashed", "orders", 1, 400, 400));

    measurements.groupLag().replace(lags, 0);

    assertThat(lines("almadia_group_lag_seconds"))
        .anyMatch(line -> line.contains("stuck"))
        .anyMatch(line -> line.contains("crashed"));
    assertThat(lines("almadia_group_idle_seconds"))
        .contains("almadia_group_idle_seconds{group=\"crashed\",topic=\"orders\"} 400")
        .noneMatch(line -> line.contains("stuck"));
  }
}
