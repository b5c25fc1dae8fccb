// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.config.Bound;
import dev.almadia.broker.config.BrokerConfig;
import dev.almadia.broker.config.FairShares;
import dev.almadia.broker.config.MemoryBounds;
import dev.almadia.broker.core.Images;
import dev.almadia.broker.metadata.core.ImageDiff;
import dev.almadia.broker.metadata.core.MetadataGrowth;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.MetadataImages;
import dev.almadia.broker.metadata.core.MetadataResult;
import dev.almadia.internal.v1.Assignment;
import dev.almadia.internal.v1.DeleteTopic;
import dev.almadia.internal.v1.MetadataCommand;
import dev.almadia.internal.v1.StoredQueueGroup;
import dev.almadia.internal.v1.UpdateTopic;
import java.util.Collections;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class MetadataSharesTest {
  private static final long LIMIT_BYTES = 100_000;

  private final MemoryBounds memory =
      new MemoryBounds(
          1,
          new BrokerConfig.Memory(
              0, 0, 0, 0, 0, 1, 1, Map.of(Bound.METADATA.setting().key(), LIMIT_BYTES)));
  private final FairShares bytes = memory.of(Bound.METADATA);
  private CompletableFuture<?> commit = CompletableFuture.completedFuture(null);
  private final MetadataShares shares =
      new MetadataShares(memory, 1_000, command -> commit.thenApply(done -> apply(command)));
  private MetadataImage image = Images.upgraded(Images.formed(3), 3);

  private MetadataResult apply(MetadataCommand command) {
    MetadataResult result = MetadataImages.apply(image, image.revision() + 1, command);
    shares.imageChanged(ImageDiff.between(image, result.image()));
    image = result.image();
    return result;
  }

  private boolean fits(MetadataCommand.Builder command) {
    return !shares.propose(image, command.build(), false).isCompletedExceptionally();
  }

  private static MetadataCommand.Builder create(String owner, String name, int partitions) {
    var command = MetadataCommand.newBuilder();
    command
        .getCreateTopicBuilder()
        .setCreatedBy(owner)
        .addAllAssignments(
            Collections.nCopies(partitions, Assignment.newBuilder().addBrokerIds(1).build()))
        .getTopicBuilder()
        .setTopic(name)
        .setPartitions(partitions)
        .setReplicationFactor(1);
    return command;
  }

  private static MetadataCommand.Builder label(String name, int chars) {
    return MetadataCommand.newBuilder()
        .setUpdateTopic(
            UpdateTopic.newBuilder().setTopic(name).putLabels("kafka.x", "x".repeat(chars)));
  }

  private static MetadataCommand.Builder queue(String owner, String topic) {
    return MetadataCommand.newBuilder()
        .setPutQueueGroup(StoredQueueGroup.newBuilder().setGroup(topic).setOwner(owner));
  }

  @Test
  void proposalsInFlightCountAndLeaveRoomForAnotherPrincipal() {
    commit = new CompletableFuture<>();
    assertThat(IntStream.range(0, 200).filter(i -> fits(create("ads", "t" + i, 1))).count())
        .isBetween(50L, 100L);
    assertThat(fits(create("shop", "orders", 4))).isTrue();

    commit.cancel(false);
    assertThat(bytes.used()).isZero();
  }

  @Test
  void aboveTheBoundOnlyGrowthIsRefused() {
    apply(create("ads", "t", 1).build());
    apply(label("t", 60_000).build());
    var retention = label("t", 60_000);
    retention
        .getUpdateTopicBuilder()
        .getConfigBuilder()
        .setRetentionTimeMs(1)
        .setDedupWindowMs(1 << 20);

    assertThat(fits(label("t", 60_001))).isFalse();
    assertThat(fits(queue("ads", "q"))).isFalse();
    assertThat(fits(retention)).isTrue();
    assertThat(fits(label("t", 1))).isTrue();
    assertThat(fits(queue("ads", "q"))).isTrue();
  }

  @Test
  void anAdministratorReachesMaxPartitionsWithAnyHeap() {
    apply(create("admin", "a", 500).build());
    assertThat(shares.propose(image, create("admin", "b", 500).build(), true)).isCompleted();
  }

  @Test
  void tenThousandPlainTopicsFitTheFloor() {
    apply(create("key:shop", "t".repeat(249), 1).build());
    assertThat(bytes.used()).isLessThanOrEqualTo(MetadataGrowth.PLAIN_TOPIC_BYTES);
    assertThat(
            FairShares.admits(16 << 20, 9_999 * bytes.used(), 9_999 * bytes.used(), bytes.used()))
        .isTrue();
  }

  @Test
  void theRunningCountEqualsThatOfTheWholeImage() {
    Random random = new Random(1);
    for (int step = 0; step < 1_000; step++) {
      String name = "t" + random.nextInt(20);
      String owner = "p" + random.nextInt(3);
      boolean unused =
          fits(
              switch (random.nextInt(5)) {
                case 0 -> create(owner, name, 1 + random.nextInt(9));
                case 1 -> label(name, random.nextInt(9_000));
                case 2 -> queue(owner, name);
                case 3 -> MetadataCommand.newBuilder().setDeleteQueueGroup(name);
                default ->
                    MetadataCommand.newBuilder()
                        .setDeleteTopic(DeleteTopic.newBuilder().setTopic(name));
              });

      MetadataGrowth whole = MetadataGrowth.of(ImageDiff.between(MetadataImage.EMPTY, image));
      assertThat(bytes.used()).isEqualTo(whole.allBytes());
      assertThat(bytes.heldBy(owner)).isEqualTo(whole.bytes().getOrDefault(owner, 0L));
    }
  }
}
