// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.retention;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.v1.TopicConfig;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class SparedOffsetTest implements QueueHolds {
  private static final PartitionOfTopic PARTITION =
      new PartitionOfTopic(
          new TopicImage(
              "jobs",
              1,
              1,
              TopicConfig.getDefaultInstance(),
              Map.of(),
              List.of(),
              1,
              1,
              0,
              "",
              List.of()),
          null);

  private final List<CompletableFuture<Long>> requests = new ArrayList<>();
  private long nowSeconds;
  private long firstUnfinished = NOTHING;
  private final SparedOffset spared =
      new SparedOffset(this, () -> TimeUnit.SECONDS.toNanos(nowSeconds));

  @Override
  public long firstUnfinished(PartitionOfTopic partition, String retentionGroup) {
    return firstUnfinished;
  }

  @Override
  public CompletableFuture<Long> confirmFirstPending(PartitionOfTopic partition) {
    requests.add(new CompletableFuture<>());
    return requests.getLast();
  }

  @Test
  void allIsSparedWithoutARecentConfirmation() {
    spared.confirm(PARTITION);
    assertThat(spared.get(PARTITION)).isZero();
    assertThat(spared.isInUse()).isTrue();

    requests.getLast().complete(NOTHING);
    assertThat(spared.get(PARTITION)).isEqualTo(NOTHING);

    nowSeconds += 10;
    assertThat(spared.get(PARTITION)).isZero();
    assertThat(spared.isInUse()).isFalse();
  }

  @Test
  void theOlderOfTheFirstJobAndTheFirstLetterCounts() {
    spared.confirm(PARTITION);
    requests.getLast().complete(40L);
    assertThat(spared.get(PARTITION)).isEqualTo(40);

    firstUnfinished = 30;
    assertThat(spared.get(PARTITION)).isEqualTo(30);
  }

  @Test
  void requestsBecomeRareOnlyWhileTheSameLetterHoldsThePartition() {
    requestsIn(3_600, 40);
    assertThat(requestsIn(3_600, 40)).isEqualTo(12);

    assertThat(requestsIn(600, 41)).isGreaterThan(10);

    requestsIn(3_600, NOTHING);
    assertThat(requestsIn(3_600, NOTHING)).isEqualTo(240);
  }

  private int requestsIn(int seconds, long answer) {
    int before = requests.size();
    for (int i = 0; i < seconds; i++, nowSeconds++) {
      spared.confirm(PARTITION);
      requests.getLast().complete(answer);
    }
    return requests.size() - before;
  }

  @Test
  void aFailedRequestSparesAllAndIsRepeatedAfterAPause() {
    spared.confirm(PARTITION);
    requests.getLast().completeExceptionally(new BrokerException(Errors.noLeader("jobs", 0)));
    spared.confirm(PARTITION);
    assertThat(spared.get(PARTITION)).isZero();
    assertThat(requests).hasSize(1);

    nowSeconds += 15;
    spared.confirm(PARTITION);
    assertThat(requests).hasSize(2);
  }
}
