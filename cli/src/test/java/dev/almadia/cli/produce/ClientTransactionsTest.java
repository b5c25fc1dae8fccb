// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.produce;

import static dev.almadia.cli.testing.Hang.HANG;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.testing.Cli;
import dev.almadia.cli.testing.RealCluster;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.AlmadiaException;
import dev.almadia.client.ConsumedRecord;
import dev.almadia.client.ConsumerOptions;
import dev.almadia.client.ExactlyOnceConsumer;
import dev.almadia.client.PreparedBatch;
import dev.almadia.client.ProducerOptions;
import dev.almadia.client.ReadRecord;
import dev.almadia.client.Reader;
import dev.almadia.client.Transaction;
import dev.almadia.client.TransactionOptions;
import dev.almadia.client.TransactionWriter;
import dev.almadia.v1.Codec;
import dev.almadia.v1.CommittedOffset;
import dev.almadia.v1.FetchRequest;
import dev.almadia.v1.Filter;
import dev.almadia.v1.Position;
import dev.almadia.v1.Record;
import dev.almadia.v1.TransactionInfo;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The Java client's transactions against real brokers. */
@Tag("integration")
class ClientTransactionsTest {
  private static final Duration WAIT = Duration.ofMillis(50);
  private static final int PARTITIONS = 3;

  @RegisterExtension static final RealCluster CLUSTER = new RealCluster();
  private static AlmadiaClient client;

  @BeforeAll
  static void start() throws Exception {
    client = CLUSTER.client();
  }

  @Test
  void commitsRecordsOfSeveralTopicsAndOffsetsOrNothing() {
    create("debits", "credits");
    TransactionOptions options = TransactionOptions.defaults().withGroup("bank");
    try (Transaction aborted = client.transaction(options)) {
      aborted.sendBatch("debits", PreparedBatch.of(List.of(Record.getDefaultInstance())), 0);
    }
    client.transaction(options).commit();
    Transaction first = client.transaction(options);
    Transaction late = client.transaction(options);
    for (Transaction transaction : List.of(first, late)) {
      transaction.send("debits", "alice", "10");
      transaction.send("credits", "bob", "10");
      transaction.setOffset("debits", 0, -1, 0);
    }

    assertThat(first.commit().getRecordsList()).hasSize(2);
    assertRefused(late, "COMMIT_STALE");
    assertThat(read("debits")).extracting(ReadRecord::transactionId).containsExactly(first.id());
    assertThat(read("credits")).extracting(ReadRecord::transactionId).containsExactly(first.id());
  }

  @Test
  void anOversizedRecordFailsItsWholeTransaction() {
    create("photos");
    // Only the second transaction knows the limits when it sends.
    for (int i = 0; i < 2; i++) {
      Transaction transaction = client.transaction();
      transaction.send("photos", "k", "small");
      assertThatThrownBy(
              () -> {
                transaction.send("photos", null, new byte[17 << 20]);
                transaction.commit();
              })
          .isInstanceOf(AlmadiaException.class);
      assertRefused(transaction, "RECORD_TOO_LARGE");
    }
    assertThat(read("photos")).isEmpty();
  }

  @Test
  void aTakeoverGetsTheNoteAndFencesTheEarlierInstance() {
    create("imported");
    TransactionOptions options = TransactionOptions.defaults().withProducerId("import");
    Transaction first = client.transaction(options);
    first.setNote("line 7");
    first.commit();
    Transaction zombie = first.next();
    zombie.send("imported", "k", "zombie");

    Transaction successor = client.transaction(options);

    assertThat(successor.note()).isEqualTo("line 7");
    assertRefused(zombie, "TRANSACTION_FENCED");
    assertThat(read("imported")).isEmpty();
  }

  @Test
  void aTransactionOfOnePartitionKeepsOrderAndChecksItsOffset() {
    create("ledger");
    Transaction first =
        client.transaction(
            TransactionOptions.defaults()
                .withOnly("ledger", 2)
                .withProducerOptions(
                    ProducerOptions.defaults()
                        .withBatchBytes(100)
                        .withCompression(Codec.CODEC_GZIP)));
    numbers(0, 100).forEach(value -> first.send("ledger", value, value));
    first.expectNextOffset(0);
    first.commit();
    Transaction second = first.next();
    second.send("ledger", "k", "late");
    second.expectNextOffset(0);

    assertRefused(second, "EXPECTED_OFFSET_MISMATCH");
    assertThat(values("ledger")).isEqualTo(numbers(0, 100));
  }

  @Test
  void recordsComeAgainAfterAFailedHandlerOrARefusedCommit() {
    create("jobs", "results");
    Transaction input = client.transaction();
    numbers(0, 10).forEach(value -> input.send("jobs", "k", value));
    input.commit();
    ConsumerOptions options = ConsumerOptions.of("workers", "jobs").withPollRecords(1);
    try (ExactlyOnceConsumer consumer = client.exactlyOnce(options)) {

      assertThatThrownBy(() ->
              consumer.process(
                  HANG,
                  copyTo("results")
                      .andThen((job, out) -> {
                        throw new ArithmeticException();
                      })))
          .isInstanceOf(ArithmeticException.class);
      assertThatThrownBy(() -> consumer.process(HANG, copyTo("missing")))
          .hasMessageContaining("missing");
      assertThat(
              consumer.process(
                  HANG,
                  (job, out) -> {
                    assertThat(job.transactionId()).isEqualTo(input.id());
                    out.sendBatch("results", PreparedBatch.of(List.of(job.record())), 0);
                    abortWhatIsStagedIn("results");
                  }))
          .isZero();

      while (read("results").size() < 10) {
        consumer.process(WAIT, copyTo("results"));
      }
    }
    assertThat(values("results")).isEqualTo(numbers(0, 10));
  }

  private static void abortWhatIsStagedIn(String topic) {
    List<TransactionInfo> open = List.of();
    while (open.isEmpty()) {
      open = client.transactions().list(topic).getTransactionsList();
    }
    client.transactions().abort(open.get(0).getTransactionId());
  }

  @Test
  void filteredOutRecordsAreCommittedToo() {
    create("noise");
    Transaction input = client.transaction();
    input.send("noise", "other", "1");
    input.commit();
    Filter filter = Filter.newBuilder().setKeyPrefix(ByteString.copyFromUtf8("wanted")).build();
    try (var consumer =
        client.exactlyOnce(ConsumerOptions.of("picky", "noise").withFilter(filter))) {
      while (consumer.assignment().isEmpty() || committed("picky") < 1) {
        assertThat(consumer.process(WAIT, copyTo("noise"))).isZero();
      }
    }
  }

  @Test
  void aChainAndTwoMembersOutliveRebalancesAndAKilledLeader() {
    create("orders", "invoices");
    assertThat(read("invoices")).isEmpty();
    // All streams start at broker 1.
    client.admin().transferLeadership("invoices", 0, 1);
    ConsumerOptions options = ConsumerOptions.of("billing", "orders").withPollRecords(20);
    int sent = 0;
    try (AlmadiaClient own = CLUSTER.connect(CLUSTER.servers());
        ExactlyOnceConsumer stays = own.exactlyOnce(options)) {
      Transaction chain = order(own.transaction(), sent++);
      assertThat(stays.process(HANG, copyTo("invoices"))).isPositive();
      try (ExactlyOnceConsumer leaves = own.exactlyOnce(options)) {
        do {
          chain = order(chain, sent++);
          stays.process(WAIT, copyTo("invoices"));
        } while (leaves.process(WAIT, copyTo("invoices")) == 0);
        chain = order(order(chain, sent++), sent++);
        leaves.process(HANG, copyTo("invoices").andThen((record, out) -> CLUSTER.kill(1)));
        order(chain, sent++).commit();
        leaves.process(WAIT, copyTo("invoices"));
      }
      while (committed("billing") < sent * 50L) {
        stays.process(WAIT, copyTo("invoices"));
      }
    } finally {
      CLUSTER.kill(1);
      CLUSTER.restart(1);
    }
    assertThat(values("orders")).containsExactlyInAnyOrderElementsOf(numbers(0, sent * 50));
    assertThat(values("invoices")).isEqualTo(values("orders"));
    assertThat(read("orders"))
        .isSortedAccordingTo(
            Comparator.comparingInt(ReadRecord::partition)
                .thenComparingInt(record -> Integer.parseInt(record.valueText())));
  }

  /** Starts to commit 50 orders, and returns the next transaction. */
  private static Transaction order(Transaction transaction, int round) {
    numbers(round * 50, round * 50 + 50).forEach(value -> transaction.send("orders", value, value));
    var unused = transaction.commitAsync();
    return transaction.next();
  }

  @Test
  void theBenchmarkCountsCommittedRecords() {
    create("load");
    String bench = "bench produce --topic load --records 250 --record-bytes 10 -o json ";
    for (String mode : List.of("--single", "--batch-bytes 1")) {
      assertThat(run(bench + "--transaction-records 100 " + mode).succeeds().out())
          .containsPattern("\"transactions\": ?3,");
    }
    assertThat(run(bench + "--single --rate 1000 --transaction-interval 200ms").succeeds().out())
        .containsPattern("\"transactions\": ?2,");
    assertThat(read("load")).hasSize(750);
    run(bench + "--transaction-records 0").refuses(ExitCode.USAGE, "above 0");
    run(bench + "--transaction-records 1 --idempotent").refuses(ExitCode.USAGE, "do not apply");
  }

  private static BiConsumer<ConsumedRecord, TransactionWriter> copyTo(String topic) {
    return (record, output) -> output.send(topic, record.record());
  }

  private static void assertRefused(Transaction transaction, String reason) {
    assertThatThrownBy(transaction::commit)
        .isInstanceOfSatisfying(
            AlmadiaException.class, e -> assertThat(e.reason()).isEqualTo(reason));
  }

  private static long committed(String group) {
    return client.admin().groups().committed(group, List.of()).stream()
        .mapToLong(CommittedOffset::getOffset)
        .sum();
  }

  private static List<String> numbers(int from, int to) {
    return IntStream.range(from, to).mapToObj(String::valueOf).toList();
  }

  private static List<String> values(String topic) {
    return read(topic).stream().map(ReadRecord::valueText).toList();
  }

  /** All records, by partition and offset. */
  private static List<ReadRecord> read(String topic) {
    List<ReadRecord> records = new ArrayList<>();
    for (int partition = 0; partition < PARTITIONS; partition++) {
      FetchRequest.Builder request =
          FetchRequest.newBuilder().setTopic(topic).setPartition(partition);
      long offset = 0;
      Reader.Fetched fetched;
      do {
        fetched =
            client
                .reader()
                .fetch(request.setPosition(Position.newBuilder().setOffset(offset)).build());
        records.addAll(fetched.records());
        offset = fetched.nextOffset();
      } while (offset < fetched.highWatermark());
    }
    return records;
  }

  private static void create(String... topics) {
    for (String topic : topics) {
      run("topics create " + topic + " --partitions " + PARTITIONS).succeeds();
    }
  }

  private static Cli.Run run(String line) {
    return CLUSTER.run(line, "");
  }
}
