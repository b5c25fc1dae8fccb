// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.queue;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.config.Bound;
import dev.almadia.broker.config.FairShares;
import dev.almadia.broker.config.MemoryBounds;
import dev.almadia.broker.partition.core.queue.QueueLeader;
import dev.almadia.v1.QueueConfig;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class JobMemoryTest {
  private static final QueueConfig CONFIG = QueueConfig.newBuilder().setMaxOpen(100_000).build();

  private final MemoryBounds memory = MemoryBounds.detached();
  private final FairShares jobs = memory.of(Bound.JOBS);
  private final List<JobMemory> lanes = new ArrayList<>();

  /** Opens rows in a new lane until it has no room, and returns their number. */
  private int fill(String owner) {
    JobMemory lane = new JobMemory(memory);
    lanes.add(lane);
    int rows = 0;
    lane.count(owner, CONFIG, rows, 0);
    while (lane.openMax(CONFIG) > rows) {
      rows = lane.openMax(CONFIG);
      lane.count(owner, CONFIG, rows, 0);
    }
    return rows;
  }

  @Test
  void theLargestLaneOfTheLargestPrincipalStopsFirst() {
    List<Integer> rows = IntStream.range(0, 20).mapToObj(lane -> fill("key:ads")).toList();

    assertThat(rows).startsWith(100_000).endsWith(JobMemory.OPEN_MIN);
    assertThat(rows).filteredOn(count -> count > 100 && count < 100_000).hasSizeGreaterThan(1);
    assertThat(fill("key:shop")).isGreaterThan(10_000);
    assertThat(jobs.used()).isLessThan(jobs.limit());

    lanes.forEach(JobMemory::close);
    assertThat(jobs.used()).isZero();
  }

  @Test
  void parkedRowsCountAndStopGrowingBeforeTheShareIsUsedUp() {
    try (JobMemory lane = new JobMemory(memory)) {
      long bytes = 0;
      while (lane.parkedMax(CONFIG) == QueueLeader.PARKED_MAX && bytes < jobs.limit()) {
        bytes += 1 << 20;
        lane.count("key:shop", CONFIG, 0, bytes);
      }
      assertThat(jobs.used()).isBetween(bytes, jobs.limit());
      assertThat(lane.parkedMax(CONFIG)).isEqualTo(JobMemory.OPEN_MIN);
    }
  }

  @Test
  void aFullFollowerLeavesALaneItsFirstRows() {
    memory.hear(Map.of(2, Map.of(Bound.JOBS, new FairShares.Usage(100, 200, List.of()))));

    assertThat(fill("key:shop")).isEqualTo(JobMemory.OPEN_MIN);
  }

  @Test
  void aQueueOfOneOpenJobParksNone() {
    try (JobMemory lane = new JobMemory(memory)) {
      assertThat(lane.parkedMax(CONFIG.toBuilder().setMaxOpen(1).build())).isZero();
    }
  }
}
