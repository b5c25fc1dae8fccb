// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.produce;

import static dev.almadia.cli.testing.Hang.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.testing.Cli;
import dev.almadia.cli.testing.RealCluster;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.v1.BeginTransactionRequest;
import dev.almadia.v1.BeginTransactionResponse;
import dev.almadia.v1.CommitTransactionRequest;
import dev.almadia.v1.ProducerToDelete;
import dev.almadia.v1.TransactionServiceGrpc;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** An operator removes the names of producers, on real brokers. */
@Tag("integration")
class ProducerCleanupTest {
  @RegisterExtension static final RealCluster CLUSTER = new RealCluster();
  private static AlmadiaClient client;
  private static ManagedChannel channel;
  private static TransactionServiceGrpc.TransactionServiceBlockingStub service;

  private final Cli cli = new Cli();

  @BeforeAll
  static void start() throws Exception {
    client = CLUSTER.client();
    channel =
        Grpc.newChannelBuilder(
                CLUSTER.servers().split(",", -1)[0], InsecureChannelCredentials.create())
            .build();
    service = TransactionServiceGrpc.newBlockingStub(channel);
    await()
        .until(() -> client.admin().serverInfo().getFeaturesList().contains("producer-deletion"));
  }

  @AfterAll
  static void stop() {
    channel.shutdownNow();
  }

  private Cli.Run run(String line) {
    return cli.plain((line + " --server " + CLUSTER.servers()).split(" "));
  }

  private void importAs(String topic, String name) {
    cli.input = "a\nb\n";
    run("produce " + topic + " --resume --idempotent " + name).succeeds();
  }

  @Test
  void anImportStartsOverAfterItsNameIsDeleted() {
    run("topics create files --partitions 3").succeeds();
    importAs("files", "import");

    assertThat(run("producers delete files import").exitCode()).isEqualTo(ExitCode.USAGE);
    run("producers delete files import --dry-run").succeeds();
    importAs("files", "import");
    assertThat(run("producers delete files import other --yes").succeeds().err())
        .contains("deleted 1 producer", "not known: other");
    run("producers delete files import --yes").succeeds();
    importAs("files", "import");

    assertThat(run("consume files --offset start --until-end").succeeds().out()).hasLineCount(4);
  }

  @Test
  void aPruneTakesOnlyIdleNamesThatHaveWrittenUnlessAsked() {
    run("topics create hourly --partitions 3").succeeds();
    List.of("import-1", "import-2", "service").forEach(name -> importAs("hourly", name));
    run("produce hourly").succeeds();
    run("producers fence hourly import-3 --yes").succeeds();

    assertThat(run("producers prune hourly --idle 1d --yes").succeeds().err())
        .contains("nothing was changed");
    assertThat(run("producers prune hourly --idle-for 1ms --filter import --yes").succeeds().err())
        .contains("deleted 2 producers", "left out 1 producer");
    assertThat(run("producers prune hourly --idle 1d --never-written --yes").succeeds().err())
        .contains("deleted 1 producer");

    assertThat(run("producers list hourly").out())
        .contains("service", "~")
        .doesNotContain("import");
  }

  @Test
  void theClientSplitsALongDeletion() {
    run("topics create many --partitions 1").succeeds();
    importAs("many", "p2499");
    List<ProducerToDelete> names =
        IntStream.range(0, 2_500)
            .mapToObj(n -> ProducerToDelete.newBuilder().setProducerId("p" + n).build())
            .toList();

    assertThat(client.admin().deleteProducers("many", names).getDeletedIdsList())
        .containsExactly("p2499");
  }

  private static BeginTransactionResponse takeOver(String name) {
    return service.beginTransaction(
        BeginTransactionRequest.newBuilder().setProducerId(name).build());
  }

  private static void commitNote(BeginTransactionResponse begun) {
    var unused =
        service.commitTransaction(
            CommitTransactionRequest.newBuilder()
                .setTransaction(begun.getTransaction())
                .setNote("line 7")
                .build());
  }

  @Test
  void aProducerOfTransactionsGoesWithItsCommitMetadata() {
    commitNote(takeOver("loader"));
    BeginTransactionResponse running = takeOver("loader");
    assertThat(run("transactions producers list").succeeds().out())
        .containsPattern("loader +2 .* yes");

    assertThat(run("transactions producers delete loader").exitCode()).isEqualTo(ExitCode.USAGE);
    assertThat(run("transactions producers delete loader --yes").succeeds().err())
        .contains("deleted 1 producer");

    assertThat(takeOver("loader").getNote()).isEmpty();
    assertThatThrownBy(() -> commitNote(running)).hasMessageContaining("cannot commit");
  }

  @Test
  void aPruneKeepsAProducerOfTransactionsThatWasUsedSinceItWasListed() {
    IntStream.range(0, 20).forEach(n -> commitNote(takeOver("job-" + n)));
    var listed = ProducerToDelete.newBuilder().setProducerId("job-0");
    listed.setMaxEpoch(takeOver("job-0").getProducerEpoch());
    takeOver("job-0");

    assertThat(client.transactions().deleteProducers(List.of(listed.build())).getKeptIdsList())
        .containsExactly("job-0");
    assertThat(run("transactions producers prune --idle 1d --yes").succeeds().err())
        .contains("nothing was changed");
    assertThat(run("transactions producers prune --idle 1ms --filter job- --yes").succeeds().err())
        .contains("deleted 20 producers");
    assertThat(run("transactions producers list").out()).doesNotContain("job-");
  }
}
