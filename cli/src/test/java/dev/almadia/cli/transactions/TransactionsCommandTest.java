// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.transactions;

import static dev.almadia.cli.testing.Hang.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.testing.Cli;
import dev.almadia.cli.testing.RealCluster;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.AlmadiaException;
import dev.almadia.v1.BeginTransactionRequest;
import dev.almadia.v1.BeginTransactionResponse;
import dev.almadia.v1.CommitTransactionRequest;
import dev.almadia.v1.ConsumeRequest;
import dev.almadia.v1.ConsumeResponse;
import dev.almadia.v1.ConsumerServiceGrpc;
import dev.almadia.v1.DeliveryMode;
import dev.almadia.v1.ProduceRequest;
import dev.almadia.v1.StagedRecords;
import dev.almadia.v1.TopicPartition;
import dev.almadia.v1.TransactionInfo;
import dev.almadia.v1.TransactionServiceGrpc;
import dev.almadia.v1.TransactionState;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Transactions as an operator sees them, on real brokers. */
@Tag("integration")
class TransactionsCommandTest {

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
    await().until(() -> client.admin().serverInfo().getFeaturesList().contains("transactions"));
  }

  @AfterAll
  static void stop() {
    channel.shutdownNow();
  }

  private Cli.Run run(String line) {
    return cli.plain((line + " --server " + CLUSTER.servers()).split(" "));
  }

  private String out(String line) {
    return run(line).succeeds().out();
  }

  private record Staged(String id, CommitTransactionRequest commit) {}

  /** Creates a topic of three partitions, and stages one record in each of the first two. */
  private Staged stage(String topic) {
    run("topics create " + topic + " --partitions 3").succeeds();
    BeginTransactionResponse begun =
        service.beginTransaction(
            BeginTransactionRequest.newBuilder()
                .setProducerId(topic + "-writer")
                .setTimeoutMs(600_000)
                .build());
    CommitTransactionRequest.Builder commit =
        CommitTransactionRequest.newBuilder().setTransaction(begun.getTransaction());
    ProduceRequest.Builder write =
        ProduceRequest.newBuilder().setTopic(topic).setTransaction(begun.getTransaction());
    write
        .getBatchBuilder()
        .getRecordsBuilder()
        .addRecordsBuilder()
        .setValue(ByteString.copyFromUtf8("staged"));
    for (int partition = 0; partition < 2; partition++) {
      commit.addReceipts(
          client.produce(write.setPartition(partition).build()).getResults(0).getReceipt());
    }
    return new Staged(begun.getTransactionId(), commit.build());
  }

  @Test
  void showsAnOpenTransactionWhereItHasStagedRecords() {
    String id = stage("orders").id();

    // A partition that is changing its leader is left out of a listing.
    await()
        .untilAsserted(() -> {
          assertThat(out("transactions list"))
              .containsPattern(id + " +open +producer orders-writer +2 +2 ");
          assertThat(out("transactions list orders -o jsonl"))
              .hasLineCount(1)
              .contains(id, "TRANSACTION_STATE_OPEN");
          assertThat(out("transactions describe " + id)).contains("epoch", "orders/0", "orders/1");
          assertThat(out("partitions describe orders 1"))
              .contains("leader", "SINCE", "DEADLINE", id);
          assertThat(run("doctor").out()).containsPattern("transactions +ok +[1-9] in progress");
        });
    assertThat(out("partitions describe orders 2")).doesNotContain("TRANSACTION");
    assertThat(run("partitions describe .groups 0").succeeds().err()).isEmpty();
  }

  @Test
  void abortsOnlyAfterConfirmation() {
    Staged staged = stage("refunds");
    String abort = "transactions abort " + staged.id();

    run(abort).refuses(ExitCode.USAGE, "needs --yes");
    assertThat(run(abort + " --dry-run").succeeds().err()).contains("would abort");
    cli.inIsTerminal = true;
    cli.input = "no\n";
    assertThat(run(abort).exitCode()).isEqualTo(ExitCode.FAILED);
    assertThat(out("transactions describe " + staged.id())).containsPattern("state +open");
    cli.input = staged.id() + "\n";
    assertThat(out(abort + " -o json")).contains("TRANSACTION_STATE_ABORTED");

    assertThat(run(abort + " --yes").succeeds().err()).contains("nothing to do");
    assertThatThrownBy(() -> service.commitTransaction(staged.commit()))
        .hasMessageContaining("aborted");
    await().until(() -> out("transactions list refunds -o jsonl").isEmpty());
  }

  @Test
  void refusesToAbortACommittedTransaction() {
    Staged staged = stage("invoices");
    var unused = service.commitTransaction(staged.commit());

    run("transactions abort --yes " + staged.id()).refuses(ExitCode.PRECONDITION, "is committed");
    assertThatThrownBy(() -> client.transactions().abort(staged.id()))
        .isInstanceOfSatisfying(
            AlmadiaException.class, e -> assertThat(e.reason()).isEqualTo("TRANSACTION_OVER"));
  }

  @Test
  void consumeShowsTheTransactionAndProduceAcceptsItsLines() {
    Staged staged = stage("payments");
    cli.input = "plain\n";
    run("produce payments").succeeds();
    assertThat(service.commitTransaction(staged.commit()).getRecordsList()).hasSize(2);

    String lines = out("consume payments --offset start --until-end");
    assertThat(lines.lines())
        .hasSize(3)
        .filteredOn(line -> line.contains("transactionId"))
        .hasSize(2)
        .allMatch(line -> line.contains(staged.id()));
    assertThat(out("consume payments -g audit --until-end").lines())
        .hasSameElementsAs(lines.lines().toList());

    run("topics create copy --partitions 3").succeeds();
    cli.input = lines;
    run("produce copy --from-json").succeeds();
    assertThat(out("consume copy --offset start --until-end"))
        .hasLineCount(3)
        .doesNotContain("transactionId");
  }

  @Test
  void describesAGroupThatCommitsInTransactions() {
    run("topics create clicks --partitions 1").succeeds();
    ConsumeRequest.Builder open = ConsumeRequest.newBuilder();
    open.getOpenBuilder()
        .setGroup("counter")
        .addTopics("clicks")
        .setDelivery(DeliveryMode.DELIVERY_MODE_EXACTLY_ONCE);
    ClientCall<ConsumeRequest, ConsumeResponse> member =
        channel.newCall(ConsumerServiceGrpc.getConsumeMethod(), CallOptions.DEFAULT);
    member.start(new ClientCall.Listener<>() {}, new Metadata());
    member.sendMessage(open.build());

    await()
        .untilAsserted(() ->
            assertThat(out("groups describe counter")).contains("exactly once (1 of 1 member)"));
    member.halfClose();
  }

  @Test
  void refusesAMalformedIdAndAnUnknownTopic() {
    run("transactions describe 12ab").refuses(ExitCode.USAGE, "32 hexadecimal digits");
    run("transactions list nowhere").refuses(ExitCode.NOT_FOUND, "nowhere");
  }

  @Test
  void tablesFitEightyColumns() {
    TopicPartition partition = TopicPartition.newBuilder().setTopic("orders").build();
    TransactionInfo wide =
        TransactionInfo.newBuilder()
            .setTransactionId(TransactionsCommand.EXAMPLE_ID)
            .setState(TransactionState.TRANSACTION_STATE_COMMITTED)
            .setGroup("billing-of-northern-europe")
            .setBeginTimeMs(1_764_000_000_123L)
            .setDeadlineMs(1_764_000_060_123L)
            .addPending(partition.toBuilder().setPartition(7))
            .addStaged(
                StagedRecords.newBuilder()
                    .setSource(partition)
                    .setRecords(100_000_000)
                    .setBytes(1L << 36))
            .build();

    assertThat(TransactionView.describe(wide, 80)).containsPattern("orders/7 +- +- +pending");
    for (String text :
        List.of(
            TransactionView.list(List.of(wide)).render(80),
            TransactionView.describe(wide, 80),
            TransactionView.stagedIn(partition, List.of(wide), 80))) {
      assertThat(text).contains(wide.getTransactionId(), "2025-11-24T16:01:00Z");
      assertThat(text.lines()).allMatch(line -> line.length() <= 80);
    }
  }
}
