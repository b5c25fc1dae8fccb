// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.membership;

import static dev.almadia.broker.Waits.await;
import static dev.almadia.broker.server.BrokerClusterTest.awaitEqual;
import static dev.almadia.broker.server.BrokerClusterTest.awaitHealthy;
import static dev.almadia.broker.server.BrokerClusterTest.fetch;
import static dev.almadia.broker.server.BrokerClusterTest.produce;
import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.server.RunningBroker;
import dev.almadia.broker.server.TestCluster;
import dev.almadia.internal.v1.AskClusterRequest;
import dev.almadia.internal.v1.BrokerServiceGrpc;
import dev.almadia.internal.v1.DiskRun;
import dev.almadia.internal.v1.DiskRuns;
import dev.almadia.v1.ClusterServiceGrpc;
import dev.almadia.v1.Finding;
import dev.almadia.v1.GetClusterHealthRequest;
import io.grpc.Channel;
import io.grpc.InsecureChannelCredentials;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Data directories that are put back to a copy. */
@Order(1)
@Tag("integration")
class DiskRollbackHandlerTest {
  @TempDir Path folder;

  private static void copy(Path from, Path to) throws IOException {
    try (Stream<Path> files = Files.walk(from)) {
      for (Path file : files.toList()) {
        Files.copy(file, to.resolve(from.relativize(file)));
      }
    }
  }

  private Path snapshotOf(int broker) throws IOException {
    Path to = Files.createTempDirectory(folder, "snapshot").resolve("data");
    copy(data(broker), to);
    return to;
  }

  private Path data(int broker) {
    return folder.resolve("broker-" + broker);
  }

  @Test
  void oneThatTheOthersRememberIsSetAsideAndItsBrokerIsFilled() throws Exception {
    try (TestCluster cluster = new TestCluster(folder, 3).startAll()) {
      cluster.createTopic("orders", 1);
      assertThat(produce(cluster.channel(1), "orders", 0, "before")).isZero();
      cluster.stop(3);
      copy(data(3), folder.resolve("copy"));
      cluster.start(3);
      cluster.awaitSettled();
      assertThat(produce(cluster.channel(1), "orders", 0, "after")).isEqualTo(1);
      awaitEqual(cluster.channel(1), "orders", 0, 2);
      cluster.kill(3);
      cluster.wipe(3);
      copy(folder.resolve("copy"), data(3));
      cluster.kill(2);
      cluster.start(3);
      await()
          .alias("health names the broker")
          .until(() -> findings(cluster).contains("DATA_PUT_BACK"));
      assertThat(cluster.broker(3).isReady()).isFalse();

      cluster.start(2);
      await().alias("the others fill it").until(() -> cluster.broker(3).beginsAnew());
      cluster.broker(3).awaitStop();
      cluster.start(3);
      cluster.awaitReady();

      awaitHealthy(cluster.channel(3));
      awaitEqual(cluster.channel(3), "orders", 0, 2);
      try (Stream<Path> kept = Files.list(data(3))) {
        assertThat(kept.map(path -> path.getFileName().toString()))
            .anyMatch(name -> name.startsWith("set-aside-"));
      }
    }
  }

  @Test
  void aCopyThatLacksOnlyTheLastAcknowledgementIsRefused() throws Exception {
    try (TestCluster cluster = new TestCluster(folder, 3).startAll()) {
      cluster.createTopic("orders", 1);
      assertThat(produce(cluster.channel(1), "orders", 0, "before")).isZero();
      cluster.stop(2);
      cluster.awaitSettled();
      assertThat(produce(cluster.channel(1), "orders", 0, "in the copy")).isEqualTo(1);
      // A running broker may rename a file during the copy.
      Path snapshot = await().ignoreExceptions().until(() -> snapshotOf(3), Files::exists);
      assertThat(produce(cluster.channel(1), "orders", 0, "not in the copy")).isEqualTo(2);
      cluster.kill(3);
      cluster.wipe(3);
      copy(snapshot, data(3));

      cluster.start(3);

      await()
          .alias("health names the broker")
          .until(() -> findings(cluster).contains("DATA_PUT_BACK"));
    }
  }

  /**
   * Such a broker refuses links from then on, so its question may be all that others hear of it.
   */
  @Test
  void healthNamesABrokerThatOnlyAskedForTheCluster() throws Exception {
    try (TestCluster cluster = new TestCluster(folder, 2).startAll()) {
      RunningBroker second = cluster.runningBroker(2);
      AskClusterRequest request =
          AskClusterRequest.newBuilder()
              .setBrokerId(2)
              .setIncarnation(second.identity().incarnation())
              .setDiskRuns(DiskRuns.newBuilder().addRuns(DiskRun.newBuilder().setId(7)))
              .build();
      cluster.kill(2);
      Channel internal =
          cluster.channelToPort(cluster.internalPort(1), InsecureChannelCredentials.create());

      assertThat(
              BrokerServiceGrpc.newBlockingStub(internal).askCluster(request).getForgottenRound())
          .isPositive();

      assertThat(findings(cluster)).contains("DATA_PUT_BACK");
    }
  }

  private static List<String> findings(TestCluster cluster) {
    return ClusterServiceGrpc.newBlockingStub(cluster.channel(1))
        .getClusterHealth(GetClusterHealthRequest.getDefaultInstance())
        .getFindingsList()
        .stream()
        .map(Finding::getCode)
        .toList();
  }

  @Test
  void aWholeClusterGoesBackTogether() throws Exception {
    try (TestCluster cluster = new TestCluster(folder, 3).startAll()) {
      cluster.createTopic("orders", 1);
      assertThat(produce(cluster.channel(1), "orders", 0, "before")).isZero();
      for (int broker = 1; broker <= 3; broker++) {
        cluster.stop(broker);
      }
      for (int broker = 1; broker <= 3; broker++) {
        copy(data(broker), folder.resolve("copy-" + broker));
      }
      cluster.startAll();
      assertThat(produce(cluster.channel(1), "orders", 0, "after")).isEqualTo(1);
      for (int broker = 1; broker <= 3; broker++) {
        cluster.kill(broker);
      }
      for (int broker = 1; broker <= 3; broker++) {
        cluster.wipe(broker);
        copy(folder.resolve("copy-" + broker), data(broker));
      }

      cluster.startAll();

      assertThat(fetch(cluster.channel(2), "orders", 0)).containsExactly("before");
      assertThat(produce(cluster.channel(3), "orders", 0, "again")).isEqualTo(1);
      awaitHealthy(cluster.channel(1));
    }
  }
}
