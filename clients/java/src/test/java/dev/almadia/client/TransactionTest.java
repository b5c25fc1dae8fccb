// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.almadia.v1.AbortTransactionRequest;
import dev.almadia.v1.AbortTransactionResponse;
import dev.almadia.v1.BeginTransactionRequest;
import dev.almadia.v1.BeginTransactionResponse;
import dev.almadia.v1.CommitTransactionRequest;
import dev.almadia.v1.CommitTransactionResponse;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.GetTopicRequest;
import dev.almadia.v1.GetTopicResponse;
import dev.almadia.v1.LeasedRecord;
import dev.almadia.v1.Record;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicServiceGrpc;
import dev.almadia.v1.TransactionServiceGrpc;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Transactions against a scripted broker. Handles are t1, t2, and so on; receipts are t1@0. */
class TransactionTest {
  private record Commit(
      CommitTransactionRequest request, StreamObserver<CommitTransactionResponse> out) {
    String handle() {
      return request.getTransaction().toStringUtf8();
    }

    void succeed() {
      answer(
          out,
          CommitTransactionResponse.newBuilder()
              .setNextTransaction(ByteString.copyFromUtf8(handle() + "+"))
              .build());
    }

    void fail(ErrorReason reason) {
      out.onError(ScriptedServer.error(reason, "scripted", Map.of()));
    }
  }

  private final BlockingQueue<Commit> commits = new LinkedBlockingQueue<>();
  private final BlockingQueue<String> staged = new LinkedBlockingQueue<>();
  private final Queue<Throwable> stagingErrors = new ConcurrentLinkedQueue<>();
  private final Queue<Throwable> abortErrors = new ConcurrentLinkedQueue<>();
  private final AtomicInteger begins = new AtomicInteger();
  private final ScriptedProducerService log =
      new ScriptedProducerService(
          16,
          1 << 20,
          (stream, batch) -> {
            if (!batch.hasBatch()) {
              return null;
            }
            staged.add(batch.getTransaction().toStringUtf8());
            return stagingErrors.poll();
          });
  private ScriptedServer server;
  private AlmadiaClient client;

  private final class Coordinator extends TransactionServiceGrpc.TransactionServiceImplBase {
    @Override
    public void beginTransaction(
        BeginTransactionRequest request, StreamObserver<BeginTransactionResponse> out) {
      answer(
          out,
          BeginTransactionResponse.newBuilder()
              .setTransaction(ByteString.copyFromUtf8("t" + begins.incrementAndGet()))
              .setTimeoutMs(request.getTimeoutMs() == 0 ? 900_000 : request.getTimeoutMs())
              .build());
    }

    @Override
    public void commitTransaction(
        CommitTransactionRequest request, StreamObserver<CommitTransactionResponse> out) {
      commits.add(new Commit(request, out));
    }

    @Override
    public void abortTransaction(
        AbortTransactionRequest request, StreamObserver<AbortTransactionResponse> out) {
      Throwable error = abortErrors.poll();
      if (error == null) {
        answer(out, AbortTransactionResponse.getDefaultInstance());
      } else {
        out.onError(error);
      }
    }
  }

  private static final class Topics extends TopicServiceGrpc.TopicServiceImplBase {
    @Override
    public void getTopic(GetTopicRequest request, StreamObserver<GetTopicResponse> out) {
      answer(
          out, GetTopicResponse.newBuilder().setTopic(Topic.newBuilder().setPartitions(1)).build());
    }
  }

  private static <T> void answer(StreamObserver<T> out, T answer) {
    out.onNext(answer);
    out.onCompleted();
  }

  @BeforeEach
  void start() throws IOException {
    server = new ScriptedServer(log, new Coordinator(), new Topics());
    client = new ManualClock().client(server);
  }

  @AfterEach
  void stop() {
    client.close();
    server.close();
  }

  private static Transaction committing(Transaction transaction) {
    transaction.send("orders", "key", "value");
    var unused = transaction.commitAsync();
    return transaction;
  }

  private static void assertFails(Transaction transaction, String reason, Outcome outcome) {
    assertThatThrownBy(transaction::commit)
        .isInstanceOfSatisfying(
            AlmadiaException.class,
            e -> assertThat(List.of(e.reason(), e.outcome())).containsExactly(reason, outcome));
  }

  @Test
  void resendsBatchesAndRepeatsTheSameCommit() throws Exception {
    stagingErrors.add(Status.UNAVAILABLE.asRuntimeException());
    Transaction transaction = committing(client.transaction());
    Commit lost = commits.take();
    lost.fail(ErrorReason.ERROR_REASON_OUTCOME_UNKNOWN);
    Commit again = commits.take();
    again.succeed();
    transaction.commit();

    assertThat(staged).containsExactly("t1", "t1");
    assertThat(again.request()).isEqualTo(lost.request());
    assertThat(again.request().getReceiptsList()).containsExactly(ByteString.copyFromUtf8("t1@0"));
    assertThat(again.request().getRecordCount()).isEqualTo(1);
  }

  @Test
  void anAbortSettlesACommitInDoubt() throws Exception {
    assertFails(inDoubt(), "TRANSACTION_LIMIT", Outcome.NOT_APPLIED);

    abortErrors.add(
        ScriptedServer.error(
            ErrorReason.ERROR_REASON_TRANSACTION_OVER, "over", Map.of("state", "committed")));
    assertThat(inDoubt().commit().getRecordsList()).isEmpty();

    abortErrors.add(Status.UNIMPLEMENTED.asRuntimeException());
    assertFails(inDoubt(), "TRANSACTION_LIMIT", Outcome.UNKNOWN);
  }

  private Transaction inDoubt() throws InterruptedException {
    Transaction transaction = committing(client.transaction());
    commits.take().fail(ErrorReason.ERROR_REASON_OUTCOME_UNKNOWN);
    commits.take().fail(ErrorReason.ERROR_REASON_TRANSACTION_LIMIT);
    return transaction;
  }

  @Test
  void aChainRunsAheadAndStopsAtItsFirstFailure() throws Exception {
    Transaction first = committing(client.transaction());
    Transaction second = committing(first.next());
    Transaction third = committing(second.next());
    assertThat(List.of(staged.take(), staged.take(), staged.take()))
        .containsExactly("t1", "t2", "t3");

    List<Commit> sent =
        Stream.of(commits.take(), commits.take(), commits.take())
            .sorted(Comparator.comparing(Commit::handle))
            .toList();
    assertThat(sent)
        .extracting(one -> one.request().getAfter().toStringUtf8())
        .containsExactly("", "t1", "t2");
    sent.get(2).fail(ErrorReason.ERROR_REASON_TRANSACTION_OVER);
    sent.get(1).fail(ErrorReason.ERROR_REASON_TRANSACTION_EXPIRED);
    sent.get(0).succeed();

    first.commit();
    assertFails(third, "TRANSACTION_EXPIRED", Outcome.NOT_APPLIED);
    assertThatThrownBy(third::next).isInstanceOf(AlmadiaException.class);
    assertThat(commits).isEmpty();
    assertThat(log.streams).hasValue(1);
  }

  @Test
  void aChainSendsNoCommitAfterAKnownFailure() throws Exception {
    Transaction first = committing(client.transaction());
    Transaction second = first.next();
    commits.take().fail(ErrorReason.ERROR_REASON_TRANSACTION_FENCED);

    assertFails(first, "TRANSACTION_FENCED", Outcome.NOT_APPLIED);
    assertFails(committing(second), "TRANSACTION_FENCED", Outcome.NOT_APPLIED);
    assertThat(commits).isEmpty();
  }

  @Test
  void usesASpareHandleOnlyWhileFreshAndWithTheSameOptions() throws Exception {
    TransactionOptions usual = TransactionOptions.defaults();
    TransactionOptions brief = usual.withTimeout(Duration.ofMillis(1));
    for (TransactionOptions options : List.of(usual, brief, brief, usual)) {
      Transaction transaction = committing(client.transaction(options));
      commits.take().succeed();
      transaction.commit();
    }
    assertThat(staged).containsExactly("t1", "t2", "t3", "t1+");
  }

  @Test
  void aRecordThatFailsPreventsTheCommit() {
    stagingErrors.add(
        ScriptedServer.error(ErrorReason.ERROR_REASON_INVALID_ARGUMENT, "bad", Map.of()));
    assertFails(committing(client.transaction()), "INVALID_ARGUMENT", Outcome.NOT_APPLIED);
    assertThat(commits).isEmpty();
  }

  @Test
  void closingTheClientEndsAllCommits() throws Exception {
    Transaction sent = committing(client.transaction());
    commits.take();
    log.holdAcks = true;
    Transaction staging = committing(client.transaction());

    assertThatThrownBy(client::close).hasMessageContaining("such as a transaction");

    assertFails(sent, "", Outcome.UNKNOWN);
    assertFails(staging, "", Outcome.NOT_APPLIED);
    assertThatThrownBy(client::transaction).hasMessage("the client is closed");
  }

  @Test
  void refusesWrongUse() {
    Transaction transaction = client.transaction();
    assertThatThrownBy(transaction::next).hasMessageContaining("after commit");
    assertThatThrownBy(() -> transaction.setNote("7")).hasMessageContaining("withProducerId");
    assertThatThrownBy(() -> transaction.setOffset("orders", 0, -1, 1))
        .hasMessageContaining("withGroup");
    transaction.abort();
    assertThatThrownBy(transaction::commit).hasMessageContaining("has ended");
    Transaction committing = client.transaction();
    var unused = committing.commitAsync().exceptionally(closed -> null);
    assertThatThrownBy(committing::abort).hasMessageContaining("cannot be aborted");
    assertThatThrownBy(() -> TransactionOptions.defaults().withGroup("a").withProducerId("b"))
        .hasMessageContaining("at most one");
  }

  @Test
  void thePoolClosesOnlyIdleProducers() {
    ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
    ProducerPool pool = new ProducerPool(key -> client.producer(key.topic(), key.options()), timer);
    ProducerPool.Key key = new ProducerPool.Key("orders", TransactionOptions.defaults().producer());
    Producer idle = pool.borrow(key);
    Producer borrowed = pool.borrow(key);
    timer.shutdownNow();
    pool.giveBack(key, idle);

    pool.sweep(System.nanoTime() + Duration.ofMinutes(1).toNanos());

    assertThatThrownBy(() -> idle.send("k", "v").join()).hasMessage("the producer is closed");
    assertThat(borrowed.send("k", "v").join().offset()).isZero();
    assertThat(pool.borrow(key)).isNotSameAs(idle);
  }

  private void failPlainRecord() {
    Record tooLong =
        Record.newBuilder().setRecordId(ByteString.copyFromUtf8("x".repeat(129))).build();
    var unused = client.send("results", tooLong).exceptionally(logged -> null);
  }

  private Job job() {
    return new Job(
        client.queue("mail", "jobs"),
        LeasedRecord.getDefaultInstance(),
        Long.MAX_VALUE,
        new OutputLedger());
  }

  @Test
  void aFailedPlainRecordFailsACommitOfOffsetsOrAccepts() {
    Transaction offsets = client.transaction(TransactionOptions.defaults().withGroup("billing"));
    offsets.setOffset("orders", 0, 0, 1);
    Transaction accepts = client.transaction();
    accepts.accept(client.queue("mail", "jobs"), "lease");
    failPlainRecord();

    assertThatThrownBy(offsets::commit).hasMessageContaining("topic 'results'");
    assertThatThrownBy(accepts::commit).hasMessageContaining("topic 'results'");
    assertThat(commits).isEmpty();
  }

  @Test
  void aFailedPlainRecordDoesNotConcernACommitOfRecordsAlone() throws Exception {
    Transaction transaction = client.transaction();
    failPlainRecord();
    var committed = transaction.commitAsync();

    commits.take().succeed();
    assertThat(committed).succeedsWithin(Hang.HANG);
  }

  @Test
  void noTransactionAcceptsACancelledJob() {
    Job job = job();
    Transaction transaction = client.transaction();
    transaction.accept(job);
    job.cancel();

    assertThatThrownBy(transaction::commit).hasMessageContaining("is cancelled");
    assertThat(commits).isEmpty();
  }

  @Test
  void anAsynchronousCommitThatFailsUnseenFailsTheFlush() throws Exception {
    var committed = client.transaction().commitAsync();
    commits.take().fail(ErrorReason.ERROR_REASON_TRANSACTION_FENCED);
    await().until(committed::isDone);

    assertThatThrownBy(() -> client.flush(Hang.HANG)).hasMessageStartingWith("a transaction has");
  }

  @Test
  void aChainThatHasFailedStillBlocksTheCommitOfItsInput() throws Exception {
    Transaction offsets = client.transaction(TransactionOptions.defaults().withGroup("billing"));
    offsets.setOffset("orders", 0, 0, 1);
    Transaction first = client.transaction();
    var committed = first.commitAsync();
    commits.take().fail(ErrorReason.ERROR_REASON_TRANSACTION_FENCED);
    await().until(committed::isDone);
    assertThatThrownBy(first::next).isInstanceOf(AlmadiaException.class);

    assertThatThrownBy(offsets::commit).hasMessageContaining("a transaction has failed");
  }
}
