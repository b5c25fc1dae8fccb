// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator;

import static dev.almadia.broker.Waits.HANG_MS;
import static dev.almadia.broker.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.server.BrokerClusterTest;
import dev.almadia.broker.server.TestCluster;
import dev.almadia.v1.ClusterServiceGrpc;
import dev.almadia.v1.ConsumeResponse;
import dev.almadia.v1.DrainBrokerRequest;
import dev.almadia.v1.GetGroupRequest;
import dev.almadia.v1.GroupServiceGrpc;
import io.grpc.Channel;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Members of a group whose brokers die, stop or are drained. */
@Tag("integration")
class ConsumeFailoverTest {
  private static final long PLENTY = 1 << 30;

  @TempDir Path folder;
  private TestCluster cluster;
  private final List<String> written = new ArrayList<>();

  @BeforeEach
  void start() throws Exception {
    cluster = new TestCluster(folder, 3).startAll();
    cluster.createTopic("orders", 3);
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  /** Writes some records to each partition. */
  private void produce(Channel channel, int count) {
    for (int i = 0; i < count; i++) {
      for (int partition = 0; partition < 3; partition++) {
        String value = "p" + partition + " " + written.size();
        long unused = BrokerClusterTest.produce(channel, "orders", partition, value);
        written.add(value);
      }
    }
  }

  private static int coordinatorOf(Channel channel) {
    return await()
        .until(
            () ->
                GroupServiceGrpc.newBlockingStub(channel)
                    .getGroup(GetGroupRequest.newBuilder().setGroup("billing").build())
                    .getGroup()
                    .getCoordinatorBrokerId(),
            id -> id > 0);
  }

  @Test
  void aMemberDoesNotNoticeThatItsCoordinatorDies() {
    GroupStream first =
        GroupStream.open(cluster.channel(1), GroupStream.terms("billing", "orders"));
    first.awaitOwned(3);
    int coordinator = coordinatorOf(cluster.channel(1));
    first.leave();
    int other = coordinator == 1 ? 2 : 1;
    GroupStream member =
        GroupStream.open(cluster.channel(other), GroupStream.terms("billing", "orders"));
    member.credit(PLENTY, PLENTY);
    member.awaitOwned(3);
    produce(cluster.channel(other), 5);
    member.awaitValues(15);

    cluster.kill(coordinator);
    cluster.awaitSettled();

    produce(cluster.channel(other), 5);
    assertThat(member.awaitValues(30)).containsExactlyInAnyOrderElementsOf(written);
    member.commitAll();
    assertThat(member.all(ConsumeResponse::hasRevoked, ConsumeResponse::getRevoked)).isEmpty();
    member.leave();
  }

  @Test
  void whoseBrokerDiesGoesOnWithWhatItHadOnAnother() {
    GroupStream first =
        GroupStream.open(
            cluster.channel(3),
            GroupStream.terms("billing", "orders").setMemberId("m").setResumeWindowMs(HANG_MS));
    first.credit(PLENTY, PLENTY);
    produce(cluster.channel(3), 5);
    first.awaitOwned(3);
    first.awaitValues(15);
    first.commitAll();

    cluster.kill(3);
    GroupStream second =
        GroupStream.open(
            cluster.channel(1), GroupStream.terms("billing", "orders").setMemberId("m"));
    second.credit(PLENTY, PLENTY);

    assertThat(second.awaitOwned(3)).allMatch(one -> one.getResumed() && one.getStartOffset() == 5);
    cluster.awaitSettled();
    written.clear();
    produce(cluster.channel(2), 5);
    assertThat(second.awaitValues(15)).containsExactlyInAnyOrderElementsOf(written);
    second.leave();
  }

  /** Who leaves in order shares no record with anybody; who breaks off may have some come again. */
  @Test
  void nothingIsLostOrDoubledWhileMembersComeAndGo() {
    Random random = new Random(7);
    List<GroupStream> present = new ArrayList<>();
    List<GroupStream> orderly = new ArrayList<>();
    List<GroupStream> broken = new ArrayList<>();
    for (int step = 0; step < 40; step++) {
      produce(cluster.channel(1 + random.nextInt(3)), 3);
      present.forEach(GroupStream::work);
      if (present.size() < 2 || (present.size() < 5 && random.nextBoolean())) {
        present.add(openAnywhere(random));
      } else {
        GroupStream gone = present.remove(random.nextInt(present.size()));
        if (random.nextInt(3) == 0) {
          gone.cancel();
          broken.add(gone);
        } else {
          gone.leave();
          orderly.add(gone);
        }
      }
    }
    orderly.addAll(present);

    await()
        .untilAsserted(() -> {
          present.forEach(GroupStream::work);
          Set<String> seen = new HashSet<>();
          orderly.forEach(member -> seen.addAll(member.processed()));
          broken.forEach(member -> seen.addAll(member.processed()));
          assertThat(seen).containsExactlyInAnyOrderElementsOf(written);
        });
    assertThat(orderly.stream().flatMap(member -> member.processed().stream()))
        .doesNotHaveDuplicates();
  }

  private GroupStream openAnywhere(Random random) {
    GroupStream member =
        GroupStream.open(
            cluster.channel(1 + random.nextInt(3)),
            GroupStream.terms("billing", "orders").setResumeWindowMs(random.nextInt(500)));
    return member.credit(PLENTY, PLENTY);
  }

  @Test
  void whoIsToldToGoElsewhereKeepsItsPlace() {
    GroupStream first =
        GroupStream.open(
            cluster.channel(2), GroupStream.terms("billing", "orders").setMemberId("m"));
    first.credit(PLENTY, PLENTY);
    first.awaitOwned(3);

    var unused =
        ClusterServiceGrpc.newBlockingStub(cluster.channel(1))
            .drainBroker(DrainBrokerRequest.newBuilder().setBrokerId(2).build());
    var goingAway =
        first.one(ConsumeResponse::hasGoingAway, ConsumeResponse::getGoingAway, one -> true);
    assertThat(goingAway.getEndpointsCount()).isEqualTo(2);
    // A drained broker serves on.
    produce(cluster.channel(1), 2);
    first.awaitValues(6);
    first.commitAll();

    GroupStream second =
        GroupStream.open(
            cluster.channel(3), GroupStream.terms("billing", "orders").setMemberId("m"));
    assertThat(second.awaitOwned(3)).allMatch(one -> one.getResumed() && one.getStartOffset() == 2);
    assertThat(first.awaitFailure().metadata()).containsEntry("cause", "replaced");
    second.leave();
  }
}
