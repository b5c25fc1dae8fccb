// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator;

import static dev.almadia.broker.Waits.await;
import static dev.almadia.broker.coordinator.TransactionCalls.assertRefused;
import static dev.almadia.broker.coordinator.TransactionCalls.batch;
import static dev.almadia.broker.coordinator.TransactionCalls.commitOf;
import static dev.almadia.broker.coordinator.TransactionCalls.first;
import static dev.almadia.broker.coordinator.TransactionCalls.options;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.almadia.broker.partition.core.transaction.Receipt;
import dev.almadia.broker.partition.core.transaction.TransactionId;
import dev.almadia.broker.server.TestCluster;
import dev.almadia.internal.v1.StagedRange;
import dev.almadia.internal.v1.TransactionHandle;
import dev.almadia.v1.AtomicPart;
import dev.almadia.v1.BeginTransactionResponse;
import dev.almadia.v1.CommitTransactionRequest;
import dev.almadia.v1.CommitTransactionResponse;
import dev.almadia.v1.ComparedOffset;
import dev.almadia.v1.ConsumeCommit;
import dev.almadia.v1.ConsumeOpen;
import dev.almadia.v1.ConsumeRequest;
import dev.almadia.v1.ConsumeResponse;
import dev.almadia.v1.DeleteTopicRequest;
import dev.almadia.v1.DeliveryMode;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.FetchRequest;
import dev.almadia.v1.Filter;
import dev.almadia.v1.GetPartitionRequest;
import dev.almadia.v1.ListTransactionsRequest;
import dev.almadia.v1.ListTransactionsResponse;
import dev.almadia.v1.Position;
import dev.almadia.v1.ProduceAtomicRequest;
import dev.almadia.v1.RecordBatch;
import dev.almadia.v1.ResolveOffsetsRequest;
import dev.almadia.v1.SessionOffset;
import dev.almadia.v1.StoredBatch;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicConfig;
import dev.almadia.v1.TransactionInfo;
import dev.almadia.v1.TransactionState;
import dev.almadia.v1.TrimPartitionRequest;
import dev.almadia.v1.VerifyPartitionRequest;
import dev.almadia.v1.VerifyPartitionResponse;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Transactions on three real brokers. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Order(1)
@Tag("integration")
class TransactionTest {
  private final TestCluster cluster;
  private final TransactionCalls calls;

  TransactionTest(@TempDir Path folder) throws Exception {
    cluster = new TestCluster(folder, 3).startAll();
    calls = new TransactionCalls(cluster.channel(1));
  }

  @AfterAll
  void stop() {
    cluster.close();
  }

  @Test
  void recordsAppearAtTheCommitInTheOrderOfTheirReceipts() {
    cluster.createTopic("order", 3);
    BeginTransactionResponse begun = calls.stub().beginTransaction(options().build());
    ByteString tx = begun.getTransaction();
    ByteString second = calls.stage(tx, "order", 0, "c");
    calls.stage(tx, "order", 0, "a", "b");
    ByteString resent = calls.stage(tx, "order", 0, "a", "b");
    ByteString other = calls.stage(tx, "order", 1, "x");
    calls.stage(tx, "order", 2, "no receipt");
    assertThat(calls.plain("order", "plain").getFirstOffset()).isZero();
    assertThat(calls.read("order", 0)).containsExactly("plain");

    CommitTransactionResponse done =
        new TransactionCalls(cluster.channel(2)).commit(tx, resent, other, second);

    assertThat(done.getRecordsList())
        .extracting(one -> one.getFirstOffset() + "+" + one.getRecordCount())
        .containsExactly("1+3", "0+1");
    assertThat(calls.read("order", 0)).containsExactly("plain", "a", "b", "c");
    assertThat(calls.read("order", 1)).containsExactly("x");
    assertThat(calls.read("order", 2)).isEmpty();
    StoredBatch part =
        calls
            .consumer()
            .fetch(
                FetchRequest.newBuilder()
                    .setTopic("order")
                    .setPosition(Position.newBuilder().setOffset(2))
                    .build())
            .getBatches(0);
    assertThat(part.getFirstOffset()).isEqualTo(2);
    assertThat(part.getTransactionId()).isEqualTo(begun.getTransactionId());
    assertThat(
            calls
                .consumer()
                .fetch(
                    FetchRequest.newBuilder()
                        .setTopic("order")
                        .setPosition(Position.newBuilder().setOffset(0))
                        .build())
                .getBatchesList())
        .allMatch(batch -> batch.getUnknownFields().isEmpty());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void onlyTheSameCommitCanBeRepeated(boolean isOnly) {
    String topic = "twice-" + isOnly;
    cluster.createTopic(topic, 1);
    ByteString tx = calls.begin(isOnly ? options().setOnly(first(topic)) : options());
    ByteString a = calls.stage(tx, topic, 0, "a");
    ByteString b = calls.stage(tx, topic, 0, "b");
    assertRefused(
        "COUNT_MISMATCH", "Commit again", () -> calls.commit(commitOf(tx, a).setRecordCount(2)));

    IntStream.rangeClosed(1, 6)
        .mapToObj(i -> CompletableFuture.runAsync(() -> calls.commit(tx, a, b)))
        .toList()
        .forEach(CompletableFuture::join);

    assertRefused("TRANSACTION_OVER", "already committed", () -> calls.commit(tx, a));
    assertRefused("TRANSACTION_OVER", "already committed", () -> calls.abort(tx));
    ByteString next = calls.commit(tx, a, b).getNextTransaction();
    assertRefused("INVALID_ARGUMENT", "another transaction", () -> calls.commit(next, a));
    ByteString c = calls.stage(next, topic, 0, "c");
    calls.abort(next);
    assertRefused("TRANSACTION_OVER", "already aborted", () -> calls.commit(next, c));
    assertThat(calls.read(topic, 0)).containsExactly("a", "b");
  }

  @Test
  void abandonedTransactionsAreDroppedAndCannotCommit() {
    cluster.createTopic("late", 1);
    List<ByteString> both =
        List.of(
            calls.begin(options().setTimeoutMs(1)),
            calls.begin(options().setTimeoutMs(1).setOnly(first("late"))));
    List<ByteString> receipts = both.stream().map(tx -> calls.stage(tx, "late", 0, "a")).toList();
    ByteString open = calls.begin(options().setTimeoutMs(600_000));
    ByteString kept = calls.stage(open, "late", 0, "kept");

    await().until(() -> both.stream().allMatch(tx -> calls.get(tx).getStagedCount() == 0));

    for (ByteString tx : both) {
      assertRefused(
          "TRANSACTION_EXPIRED",
          "longer timeout",
          () -> calls.commit(tx, receipts.get(both.indexOf(tx))));
    }
    calls.commit(open, kept);
    assertThat(calls.read("late", 0)).containsExactly("kept");
  }

  @Test
  void aTakeoverFencesTheEarlierInstanceAndReturnsItsLastNote() {
    cluster.createTopic("source", 1);
    ByteString tx = calls.begin(options().setProducerId("importer"));
    ByteString next =
        calls
            .commit(commitOf(tx, calls.stage(tx, "source", 0, "a")).setNote("line 1"))
            .getNextTransaction();
    ByteString late = calls.stage(next, "source", 0, "b");

    BeginTransactionResponse taken =
        calls.stub().beginTransaction(options().setProducerId("importer").build());

    assertThat(taken.getNote()).isEqualTo("line 1");
    assertThat(taken.getProducerEpoch()).isEqualTo(2);
    assertRefused("TRANSACTION_FENCED", "take the producer over", () -> calls.commit(next, late));
    assertRefused(
        "TRANSACTION_FENCED",
        "has epoch 2",
        () -> calls.begin(options().setProducerId("importer").setProducerEpoch(1)));
    assertThat(calls.read("source", 0)).containsExactly("a");
  }

  @Test
  void offsetsCommitOnlyFromWhereTheGroupStands() {
    cluster.createTopic("copy", 2);
    calls.plain("copy", "a", "b");

    copy("A", -1, 1);
    assertRefused("COMMIT_STALE", "has offset 1", () -> copy("A", -1, 1));
    assertRefused("OFFSET_OUT_OF_RANGE", "2", () -> copy("C", 1, 3));
    copy("B", 1, 2);

    assertThat(calls.read("copy", 1)).containsExactly("A", "B");
  }

  private void copy(String value, long from, long to) {
    calls
        .stub()
        .produceAtomic(
            ProduceAtomicRequest.newBuilder()
                .setGroup("copier")
                .addParts(
                    AtomicPart.newBuilder().setTopic("copy").setPartition(1).setBatch(batch(value)))
                .addOffsets(
                    ComparedOffset.newBuilder()
                        .setSource(first("copy"))
                        .setFromOffset(from)
                        .setOffset(to))
                .build());
  }

  @Test
  void produceAtomicWithAHandleWritesOnceAndNeverInPart() {
    cluster.createTopic("atomic", 1);
    ProduceAtomicRequest request =
        ProduceAtomicRequest.newBuilder()
            .setTransaction(calls.begin())
            .addParts(AtomicPart.newBuilder().setTopic("atomic").setBatch(batch("a")))
            .build();
    assertRefused(
        "TOPIC_NOT_FOUND",
        "absent",
        () ->
            calls
                .stub()
                .produceAtomic(
                    request.toBuilder()
                        .addParts(request.getParts(0).toBuilder().setTopic("absent"))
                        .build()));
    assertThat(calls.read("atomic", 0)).isEmpty();

    calls.stub().produceAtomic(request);
    calls.stub().produceAtomic(request);

    assertThat(calls.read("atomic", 0)).containsExactly("a");
  }

  @Test
  void aTransactionOfOnePartitionStaysThereAndMayExpectAnOffset() {
    cluster.createTopic("only", 2);
    ByteString tx = calls.begin(options().setOnly(first("only")));
    assertRefused("INVALID_ARGUMENT", "only partition", () -> calls.stage(tx, "only", 1, "a"));
    CommitTransactionRequest.Builder early =
        commitOf(tx, calls.stage(tx, "only", 0, "a")).setExpectedNextOffset(1);
    assertRefused("EXPECTED_OFFSET_MISMATCH", "", () -> calls.commit(early));
    calls.plain("only", "plain");
    assertRefused("TRANSACTION_OVER", "aborted", () -> calls.commit(early));
    ByteString next =
        calls.commit(calls.begin(options().setOnly(first("only")))).getNextTransaction();

    calls.commit(commitOf(next, calls.stage(next, "only", 0, "b")).setExpectedNextOffset(1));

    assertThat(calls.read("only", 0)).containsExactly("plain", "b");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aChainedCommitFollowsTheOneBeforeItOrFailsWithIt(boolean isOnly) {
    String topic = "chain-" + isOnly;
    cluster.createTopic(topic, 1);
    ByteString a = calls.begin(isOnly ? options().setOnly(first(topic)) : options());
    ByteString b = calls.begin(options().setLike(a));
    CommitTransactionRequest.Builder second =
        commitOf(b, calls.stage(b, topic, 0, "b")).setAfter(a);
    CompletableFuture<CommitTransactionResponse> early =
        CompletableFuture.supplyAsync(() -> calls.commit(second));
    ByteString c = calls.commit(a, calls.stage(a, topic, 0, "a")).getNextTransaction();
    ByteString d = early.join().getNextTransaction();
    calls.abort(c);

    assertRefused(
        "TRANSACTION_OVER",
        "'after'",
        () -> calls.commit(commitOf(d, calls.stage(d, topic, 0, "d")).setAfter(c)));
    assertThat(calls.read(topic, 0)).containsExactly("a", "b");
  }

  @Test
  void wrongUseSaysWhatToDo() {
    assertRefused(
        "INVALID_ARGUMENT",
        "transaction-timeout-max-ms",
        () -> calls.begin(options().setTimeoutMs(86_400_000)));
    assertRefused(
        "INVALID_ARGUMENT",
        "at most one",
        () -> calls.begin(options().setGroup("g").setProducerId("p")));
    ByteString tx = calls.begin();
    assertRefused("INVALID_ARGUMENT", "BeginTransaction", () -> calls.commit(tx.substring(1)));
    assertRefused(
        "INVALID_ARGUMENT", "receipt of a write", () -> calls.commit(tx, ByteString.EMPTY));
    assertRefused("INVALID_ARGUMENT", "producer_id", () -> calls.commit(commitOf(tx).setNote("n")));
    long low = TransactionId.of(calls.get(tx).getTransactionId()).low();
    ByteString[] wide =
        IntStream.range(0, 1_001)
            .mapToObj(i ->
                new Receipt(low, 2_000 + i, StagedRange.newBuilder().setRecordCount(1).build())
                    .encode())
            .toArray(ByteString[]::new);
    assertRefused(
        "TRANSACTION_LIMIT",
        "1001 partitions; the limit is 1000. Split",
        () -> calls.commit(tx, wide));
    assertThat(calls.get(tx).getState()).isEqualTo(TransactionState.TRANSACTION_STATE_OPEN);
  }

  @Test
  void aDeletedTopicAbortsOpenTransactionsAndLeavesCommittedOnes() {
    cluster.createTopic("stays", 1);
    cluster.createTopic("goes", 1);
    List<CommitTransactionRequest.Builder> commits =
        Stream.of(calls.begin(), calls.begin())
            .map(tx ->
                commitOf(tx, calls.stage(tx, "stays", 0, "a"), calls.stage(tx, "goes", 0, "b")))
            .toList();
    calls.commit(commits.get(0));

    calls.topics().deleteTopic(DeleteTopicRequest.newBuilder().setTopic("goes").build());
    cluster.awaitSettled();

    calls.commit(commits.get(0));
    assertRefused("TOPIC_NOT_FOUND", "was deleted", () -> calls.commit(commits.get(1)));
    assertThat(calls.read("stays", 0)).containsExactly("a");
  }

  @Test
  void aTrimKeepsWhatIsStagedBeforeItAndFreesItLater() {
    cluster.createTopic("trimmed", 1);
    calls.plain("trimmed", "old");
    ByteString tx = calls.begin();
    ByteString receipt = calls.stage(tx, "trimmed", 0, "staged");
    calls.plain("trimmed", "older than the commit");

    trim(2);
    assertThat(calls.read("trimmed", 0)).isEmpty();
    long stagedIndex = Receipt.decode(receipt).value().range().getIndex();
    await().ignoreExceptions().until(() -> firstIndex() == stagedIndex);
    calls.commit(tx, receipt);

    assertThat(calls.read("trimmed", 0)).containsExactly("staged");
    assertRefused(
        "OFFSET_OUT_OF_RANGE",
        "",
        () ->
            calls.read(
                FetchRequest.newBuilder()
                    .setTopic("trimmed")
                    .setPosition(Position.newBuilder().setOffset(1))));
    trim(3);
    await().ignoreExceptions().until(() -> firstIndex() > stagedIndex);
  }

  private void trim(long offset) {
    calls
        .topics()
        .trimPartition(
            TrimPartitionRequest.newBuilder().setTopic("trimmed").setBeforeOffset(offset).build());
  }

  private long firstIndex() {
    VerifyPartitionResponse compared =
        calls
            .topics()
            .verifyPartition(VerifyPartitionRequest.newBuilder().setTopic("trimmed").build());
    return compared.getFromIndex();
  }

  @Test
  void recordIdsCountFromTheRelease() {
    calls.create(
        Topic.newBuilder()
            .setTopic("ids")
            .setPartitions(1)
            .setConfig(TopicConfig.newBuilder().setDedupWindowMs(600_000)));
    cluster.awaitSettled();
    ByteString tx = calls.begin();
    calls.stage(tx, "ids", 0, "left out");
    calls.commit(tx, calls.stage(tx, "ids", 0, "a"), calls.stage(tx, "ids", 0, "b", "c"));

    assertThat(calls.plain("ids", "c").getFirstOffset()).isEqualTo(2);
    calls.plain("ids", "left out");
    assertThat(calls.read("ids", 0)).containsExactly("a", "b", "c", "left out");
  }

  @Test
  void theListHasEachTransactionOnceWithAllItsPartitions() {
    cluster.createTopic("listed", 3);
    List<String> ids = new ArrayList<>();
    for (int i = 0; i < 5; i++) {
      ByteString tx = calls.begin();
      IntStream.range(0, 3).forEach(partition -> calls.stage(tx, "listed", partition, "a"));
      ids.add(calls.get(tx).getTransactionId());
    }
    List<TransactionInfo> listed = new ArrayList<>();
    ListTransactionsRequest.Builder request =
        ListTransactionsRequest.newBuilder().setTopic("listed").setPageSize(2);
    do {
      ListTransactionsResponse page = calls.stub().listTransactions(request.build());
      assertThat(page.getTransactionsCount()).isBetween(1, 2);
      listed.addAll(page.getTransactionsList());
      request.setPageToken(page.getNextPageToken());
    } while (!request.getPageToken().isEmpty());

    assertThat(listed)
        .allMatch(one -> one.getStagedCount() == 3)
        .extracting(TransactionInfo::getTransactionId)
        .containsExactlyInAnyOrderElementsOf(ids)
        .isSorted();
  }

  @Test
  void aRefusedCommitEndsTheSessionAndNoLaterOneCounts() {
    cluster.createTopic("in", 1);
    cluster.createTopic("out", 1);
    calls.plain("in", "a", "b", "c");
    ConsumeOpen.Builder open =
        GroupStream.terms("workers", "in")
            .setMemberId("w")
            .setDelivery(DeliveryMode.DELIVERY_MODE_EXACTLY_ONCE);
    GroupStream stream = GroupStream.open(calls.channel(), open).credit(10, 0);
    stream.awaitValues(3);
    List<ByteString> handles =
        List.of(
            stream.awaitOpened().getTransaction(),
            calls.begin(options().setGroup("workers")),
            calls.begin(options().setGroup("workers")));
    calls.abort(handles.get(1));
    List<ConsumeCommit.Builder> commits =
        IntStream.range(0, 3)
            .mapToObj(i ->
                ConsumeCommit.newBuilder()
                    .setTransaction(handles.get(i))
                    .addReceipts(calls.stage(handles.get(i), "out", 0, "result " + i))
                    .addOffsets(
                        SessionOffset.newBuilder()
                            .setPartitionSessionId(stream.records().get(0).getPartitionSessionId())
                            .setNextOffset(i + 1)))
            .toList();

    commits.forEach(commit -> stream.send(ConsumeRequest.newBuilder().setCommit(commit)));

    assertThat(stream.awaitFailure().reason()).isEqualTo(ErrorReason.ERROR_REASON_TRANSACTION_OVER);
    assertThat(stream.all(ConsumeResponse::hasCommitted, one -> one.getCommitted().hasFailure()))
        .containsExactly(false, true);
    GroupStream again = GroupStream.open(calls.channel(), open).credit(10, 0);
    assertThat(again.awaitValues(2)).containsExactly("b", "c");
    // Records that are read again after a seek have counted already.
    long session = again.records().get(0).getPartitionSessionId();
    again.seek(session, Position.newBuilder().setOffset(0));
    again.awaitValues(5);
    commits.get(2).getOffsetsBuilder(0).setPartitionSessionId(session);
    again.send(ConsumeRequest.newBuilder().setCommit(commits.get(2)));
    assertThat(again.awaitFailure().reason()).isEqualTo(ErrorReason.ERROR_REASON_COMMIT_STALE);
    assertThat(calls.read("out", 0)).containsExactly("result 0");
  }

  /** Values are the records' timestamps. */
  @Test
  void everyWayToReadAgreesWithAListOfWhatWasCommitted() {
    cluster.createTopic("model", 1);
    Random random = new Random(7);
    List<String> log = new ArrayList<>();
    for (int round = 0; round < 6; round++) {
      writeInterleaved(random, log);
    }

    for (int i = 0; i < 40; i++) {
      int from = random.nextInt(log.size());
      String prefix = random.nextBoolean() ? "" : String.valueOf(1 + random.nextInt(9));
      assertThat(
              calls.read(
                  FetchRequest.newBuilder()
                      .setTopic("model")
                      .setPosition(Position.newBuilder().setOffset(from))
                      .setMaxRecords(random.nextInt(20))
                      .setMaxBytes(random.nextInt(1_500))
                      .setFilter(
                          Filter.newBuilder().setKeyPrefix(ByteString.copyFromUtf8(prefix)))))
          .isEqualTo(log.stream().skip(from).filter(value -> value.startsWith(prefix)).toList());
      long time = Long.parseLong(log.get(from));
      assertThat(
              calls
                  .consumer()
                  .resolveOffsets(
                      ResolveOffsetsRequest.newBuilder()
                          .setTopic("model")
                          .setPosition(Position.newBuilder().setTimestampMs(time))
                          .build())
                  .getOffsets(0)
                  .getOffset())
          .isEqualTo(log.stream().takeWhile(value -> Long.parseLong(value) < time).count());
    }
  }

  private void writeInterleaved(Random random, List<String> log) {
    List<CommitTransactionRequest.Builder> commits =
        List.of(commitOf(ByteString.EMPTY), commitOf(calls.begin()), commitOf(calls.begin()));
    List<List<String>> values = List.of(log, new ArrayList<>(), new ArrayList<>());
    for (int write = 0; write < 12; write++) {
      int writer = random.nextInt(3);
      List<String> written =
          random
              .ints(1 + random.nextInt(5), 1, 100 + 10 * log.size())
              .mapToObj(String::valueOf)
              .toList();
      RecordBatch.Builder batch = batch(written.toArray(String[]::new));
      batch
          .getRecordsBuilder()
          .getRecordsBuilderList()
          .forEach(one -> one.setTimestampMs(Long.parseLong(one.getValue().toStringUtf8())));
      ByteString receipt =
          calls.produce(commits.get(writer).getTransaction(), "model", 0, batch).getReceipt();
      if (writer == 0) {
        log.addAll(written);
        continue;
      }
      // Any range may count, as when a stream has merged batches.
      int skipped = random.nextInt(written.size() + 1);
      if (skipped < written.size()) {
        commits
            .get(writer)
            .addReceipts(
                Receipt.decode(receipt).value().part(skipped, written.size() - skipped).encode());
        values.get(writer).addAll(written.subList(skipped, written.size()));
      }
    }
    for (int writer = 2; writer > 0; writer--) {
      calls.commit(commits.get(writer));
      log.addAll(values.get(writer));
    }
  }

  @Test
  void noCallTakesAHandleThatNoBrokerCanHaveIssued() {
    cluster.createTopic("made-up", 1);
    long partition =
        TransactionCalls.logOf(calls.begin(options().setOnly(TransactionCalls.first("made-up"))));
    long coordinator = TransactionCalls.logOf(calls.begin(options().setGroup("g")));
    long soonMs = System.currentTimeMillis() + 60_000;
    long lateMs = soonMs + TimeUnit.DAYS.toMillis(3_650);
    TransactionHandle usual = TransactionHandle.newBuilder().setTimeoutMs(60_000).build();

    for (ByteString handle :
        List.of(
            TransactionCalls.madeUp(partition, lateMs, usual.toBuilder()),
            TransactionCalls.madeUp(coordinator, lateMs, usual.toBuilder()),
            TransactionCalls.madeUp(
                coordinator, soonMs, usual.toBuilder().setTimeoutMs(Integer.MAX_VALUE)),
            TransactionCalls.madeUp(partition, soonMs, usual.toBuilder().setGroup("g")))) {
      TransactionCalls.assertRefused("INVALID_ARGUMENT", "transaction", () -> calls.abort(handle));
      TransactionCalls.assertRefused("INVALID_ARGUMENT", "transaction", () -> calls.commit(handle));
      TransactionCalls.assertRefused(
          "INVALID_ARGUMENT", "transaction", () -> calls.stage(handle, "made-up", 0, "a"));
    }
  }

  @Test
  void anAbortOfATransactionThatIsOverAppendsNothing() {
    cluster.createTopic("over", 1);
    ByteString handle = calls.begin(options().setOnly(TransactionCalls.first("over")));
    calls.abort(handle);
    var partition = GetPartitionRequest.newBuilder().setTopic("over").build();
    long before = calls.topics().getPartition(partition).getPartition().getCommitIndex();

    for (int i = 0; i < 20; i++) {
      calls.abort(handle);
    }

    // An election may add an entry.
    assertThat(calls.topics().getPartition(partition).getPartition().getCommitIndex())
        .isLessThan(before + 10);
  }
}
