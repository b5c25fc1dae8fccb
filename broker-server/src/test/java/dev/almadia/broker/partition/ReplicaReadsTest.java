// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition;

import static dev.almadia.broker.Waits.HANG;
import static dev.almadia.broker.Waits.LONG_POLL_MS;
import static dev.almadia.broker.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.almadia.broker.partition.produce.DataLimits;
import dev.almadia.broker.transport.grpc.Statuses;
import dev.almadia.v1.ConsumerServiceGrpc;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.FetchRequest;
import dev.almadia.v1.FetchResponse;
import dev.almadia.v1.Latest;
import dev.almadia.v1.Position;
import dev.almadia.v1.ProducerServiceGrpc;
import dev.almadia.v1.ReadConsistency;
import dev.almadia.v1.SubscribeRequest;
import dev.almadia.v1.SubscribeResponse;
import io.grpc.StatusRuntimeException;
import java.nio.file.Path;
import java.util.Iterator;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Reads from replicas that do not lead, and reads that must have what was written. */
@Tag("integration")
class ReplicaReadsTest {
  private static final int MINUTE_MS = 60_000;

  private LiveCluster cluster;
  private int follower;

  @BeforeEach
  void start(@TempDir Path directory) throws Exception {
    cluster = new LiveCluster(directory, 3, DataLimits.DEFAULT);
    cluster.createTopic("near", 1);
    follower = cluster.otherThanLeader("near", 0);
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  private long produce(String value) {
    return ProducerServiceGrpc.newBlockingStub(
            cluster.channelTo(cluster.leaderOf("near", 0).brokerId()))
        .withDeadlineAfter(HANG)
        .produce(DataServicesTest.request("near", 0, value))
        .getResults(0)
        .getFirstOffset();
  }

  private void awaitAtFollower(long highWatermark) {
    long group = cluster.groupOf("near", 0);
    await()
        .until(() -> cluster.broker(follower).node().view(group).highWatermark() == highWatermark);
  }

  private static FetchRequest.Builder from(long offset) {
    return FetchRequest.newBuilder()
        .setTopic("near")
        .setPosition(Position.newBuilder().setOffset(offset));
  }

  private static FetchRequest.Builder stale(long offset, int maxMs) {
    return from(offset)
        .setConsistency(ReadConsistency.READ_CONSISTENCY_BOUNDED_STALENESS)
        .setMaxStalenessMs(maxMs);
  }

  private FetchResponse fetch(int broker, FetchRequest.Builder request) {
    return ConsumerServiceGrpc.newBlockingStub(cluster.channelTo(broker))
        .withDeadlineAfter(HANG)
        .fetch(request.build());
  }

  /** A follower passes a read on to the leader if that tells its end offset too late. */
  private FetchResponse awaitServedByFollower(int stalenessMsMax) {
    return await()
        .until(
            () -> fetch(follower, stale(0, stalenessMsMax)),
            response -> response.getServedBy() == follower);
  }

  @Test
  void theReplicaHereAnswersAndSaysHowOldItIsWhereTheReaderAllowsIt() {
    produce("a");
    awaitAtFollower(1);
    FetchResponse near = awaitServedByFollower(MINUTE_MS);
    assertThat(DataServicesTest.values(near)).containsExactly("a");

    assertThat(near.getStalenessMs()).isBetween(1, MINUTE_MS);

    int leader = cluster.leaderOf("near", 0).brokerId();
    for (FetchResponse other :
        new FetchResponse[] {fetch(follower, from(0)), fetch(leader, stale(0, MINUTE_MS))}) {
      assertThat(other.getServedBy()).isEqualTo(leader);
      assertThat(other.getStalenessMs()).isZero();
    }
    Iterator<SubscribeResponse> stream =
        ConsumerServiceGrpc.newBlockingStub(cluster.channelTo(follower))
            .withDeadlineAfter(HANG)
            .subscribe(
                SubscribeRequest.newBuilder()
                    .setTopic("near")
                    .setStart(Position.newBuilder().setOffset(0))
                    .addPartitions(0)
                    .setConsistency(ReadConsistency.READ_CONSISTENCY_BOUNDED_STALENESS)
                    .setMaxStalenessMs(MINUTE_MS)
                    .build());
    assertThat(stream.next().getRecords().getServedBy()).isEqualTo(follower);
  }

  @Test
  void whatAReplicaLacksIsReadAtTheLeader() throws Exception {
    produce("a");
    awaitAtFollower(1);
    awaitServedByFollower(MINUTE_MS);
    cluster.setDeaf(follower);
    // Without a word of the leader it may campaign, but it cannot win.
    produce("b");

    FetchResponse old = fetch(follower, stale(0, MINUTE_MS));
    assertThat(DataServicesTest.values(old)).containsExactly("a");
    assertThat(old.getServedBy()).isEqualTo(follower);
    for (FetchRequest.Builder strict :
        new FetchRequest.Builder[] {
          stale(0, 100).setMaxWaitMs(0), stale(0, MINUTE_MS).setMinOffset(2)
        }) {
      // Younger than the last answer of the leader, or with the own write in it.
      await()
          .untilAsserted(() ->
              assertThat(DataServicesTest.values(fetch(follower, strict)))
                  .containsExactly("a", "b"));
    }
    CompletableFuture<FetchResponse> waiting =
        CompletableFuture.supplyAsync(
            () -> fetch(follower, stale(2, 200).setMaxWaitMs(LONG_POLL_MS)));
    produce("c");
    assertThat(DataServicesTest.values(DataServicesTest.early(waiting))).containsExactly("c");
  }

  /**
   * The latest record is the one of the time of the call, not of the time when it was passed on.
   */
  @Test
  void whoWaitsAtAReplicaMissesNothingWhenTheLeaderHasToGoOn() throws Exception {
    produce("a");
    awaitAtFollower(1);
    // What the follower learns from the leader stays fresh until the poll waits.
    cluster.broker(follower).freezeTime(true);
    awaitServedByFollower(300);
    CompletableFuture<FetchResponse> waiting =
        CompletableFuture.supplyAsync(() ->
            fetch(
                follower,
                stale(0, 300)
                    .setPosition(Position.newBuilder().setLatest(Latest.getDefaultInstance()))
                    .setMaxWaitMs(LONG_POLL_MS)));
    await().until(() -> cluster.broker(follower).listenerCount(cluster.groupOf("near", 0)) > 0);
    cluster.broker(follower).freezeTime(false);
    cluster.setDeaf(follower);
    produce("b");
    produce("c");
    assertThat(DataServicesTest.values(DataServicesTest.early(waiting))).startsWith("b");
  }

  @Test
  void withoutAMajorityAReplicaServesAsLongAsItIsYoungEnough() {
    produce("a");
    awaitAtFollower(1);
    awaitServedByFollower(MINUTE_MS);
    for (int broker = 1; broker <= 3; broker++) {
      if (broker != follower) {
        cluster.kill(broker);
      }
    }
    assertThat(DataServicesTest.values(fetch(follower, stale(0, MINUTE_MS)))).containsExactly("a");
    // Two brokers may have gone within the 100 ms.
    StatusRuntimeException refused =
        await()
            .until(
                () ->
                    catchThrowableOfType(
                        StatusRuntimeException.class, () -> fetch(follower, stale(0, 100))),
                thrown -> thrown != null);
    assertThat(Statuses.errorOf(refused).reason()).isEqualTo(ErrorReason.ERROR_REASON_NO_LEADER);
  }

  /** Whatever the replica hears, and however late: what it says of its age is true. */
  @Test
  void nothingIsMissingThatWasAcknowledgedLongerAgoThanTheAnswerSays() throws Exception {
    Map<Long, Long> acknowledgedNanos = new ConcurrentHashMap<>();
    CompletableFuture<Void> writer =
        CompletableFuture.runAsync(() -> {
          Random random = new Random(1);
          for (int i = 0; i < 400; i++) {
            acknowledgedNanos.put(produce("v" + i), System.nanoTime());
            if (random.nextInt(20) == 0) {
              cluster.setDeaf(random.nextBoolean() ? follower : 0);
            }
          }
          cluster.setDeaf(0);
        });
    int near = 0;
    Random random = new Random(2);
    while (!writer.isDone() || near == 0) {
      long begunNanos = System.nanoTime();
      Map<Long, Long> before = Map.copyOf(acknowledgedNanos);
      FetchResponse answer =
          fetch(
              follower,
              stale(0, 100 + random.nextInt(400))
                  .setPosition(Position.newBuilder().setLatest(Latest.getDefaultInstance())));
      long staleNanos = TimeUnit.MILLISECONDS.toNanos(answer.getStalenessMs());
      near += answer.getServedBy() == follower ? 1 : 0;
      before.forEach((offset, atNanos) -> {
        if (begunNanos - atNanos > staleNanos) {
          assertThat(offset).isLessThan(answer.getHighWatermark());
        }
      });
    }
    writer.get();
  }

  @Test
  void whoNamesAMinOffsetWaitsForItOnEveryBroker() throws Exception {
    produce("a");
    for (int broker = 1; broker <= 3; broker++) {
      long next = broker;
      int asked = broker;
      CompletableFuture<FetchResponse> waiting =
          CompletableFuture.supplyAsync(
              () -> fetch(asked, from(0).setMinOffset(next + 1).setMaxWaitMs(LONG_POLL_MS)));
      await().until(() -> cluster.waitingAtLeader("near", 0) > 0);
      assertThat(waiting).isNotDone();
      assertThat(produce("b")).isEqualTo(next);
      assertThat(DataServicesTest.values(DataServicesTest.early(waiting))).hasSize((int) next + 1);
      StatusRuntimeException never =
          catchThrowableOfType(
              StatusRuntimeException.class,
              () -> fetch(asked, from(0).setMinOffset(next + 2).setMaxWaitMs(1)));
      assertThat(Statuses.errorOf(never).reason())
          .isEqualTo(ErrorReason.ERROR_REASON_OFFSET_OUT_OF_RANGE);
    }
  }
}
