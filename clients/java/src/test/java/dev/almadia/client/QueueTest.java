// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import static dev.almadia.client.Hang.HANG;
import static dev.almadia.client.Hang.HANG_SECONDS;
import static dev.almadia.client.Hang.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.almadia.v1.DataLoss;
import dev.almadia.v1.Failure;
import dev.almadia.v1.QueueEmptyReason;
import dev.almadia.v1.QueueServiceGrpc;
import dev.almadia.v1.ReasonInfo;
import dev.almadia.v1.ReceiveRequest;
import dev.almadia.v1.ReceiveResponse;
import dev.almadia.v1.Record;
import dev.almadia.v1.SettleRequest;
import dev.almadia.v1.SettleResponse;
import dev.almadia.v1.SettleResult;
import dev.almadia.v1.Settlement;
import dev.almadia.v1.WriteOutcome;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Workers and plain calls against two brokers, whose every answer the test gives. */
class QueueTest {
  private static final Duration LEASE = Duration.ofSeconds(3);
  private static final SettleResult APPLIED =
      SettleResult.newBuilder().setOutcome(WriteOutcome.WRITE_OUTCOME_APPLIED).build();

  private static final Record BAD =
      Record.newBuilder().setRecordId(ByteString.copyFromUtf8("x".repeat(129))).build();

  private record Call<Q, R>(Q request, StreamObserver<R> out) {
    void answer(R response) {
      out.onNext(response);
      out.onCompleted();
    }

    void fail(String reason) {
      out.onError(ScriptedServer.error(Reasons.find(reason).orElseThrow(), reason, Map.of()));
    }
  }

  private final BlockingQueue<Call<ReceiveRequest, ReceiveResponse>> receives =
      new LinkedBlockingQueue<>();
  private final BlockingQueue<Call<SettleRequest, SettleResponse>> settles =
      new LinkedBlockingQueue<>();
  private final BlockingQueue<String> events = new LinkedBlockingQueue<>();
  private final BlockingQueue<Job> started = new LinkedBlockingQueue<>();
  private final Semaphore finish = new Semaphore(0);
  private final ManualClock clock = new ManualClock();
  private final WorkerOptions options = WorkerOptions.of("mail", "jobs").withListener(new Events());
  private final ScriptedProducerService outputs =
      new ScriptedProducerService(20, 1 << 20, (stream, batch) -> null);
  private ScriptedServer first;
  private ScriptedServer second;
  private AlmadiaClient client;

  private final class Service extends QueueServiceGrpc.QueueServiceImplBase {
    @Override
    public void receive(ReceiveRequest request, StreamObserver<ReceiveResponse> out) {
      receives.add(new Call<>(request, out));
    }

    @Override
    public void settle(SettleRequest request, StreamObserver<SettleResponse> out) {
      settles.add(new Call<>(request, out));
    }
  }

  private final class Events implements WorkerListener {
    @Override
    public void leaseLost(Job job, AlmadiaException why) {
      events.add("lost " + job);
    }

    @Override
    public void early(Job job, String advice) {
      events.add("early " + job);
    }

    @Override
    public void dataLost(DataLoss loss) {
      events.add("trimmed " + loss.getLostRecords());
      throw new IllegalStateException("a listener's failure must not end the worker");
    }

    @Override
    public void idle(QueueEmptyReason reason, String advice) {
      events.add("idle " + advice);
    }
  }

  @BeforeEach
  void start() throws IOException {
    first = new ScriptedServer(new Service(), outputs);
    second = new ScriptedServer(new Service(), outputs);
    client = clock.client(first, second);
  }

  @AfterEach
  void stop() {
    first.close();
    second.close();
    var closed =
        inBackground(() -> {
          client.close();
          return true;
        });
    await()
        .until(() -> {
          clock.pass(HANG);
          return closed.isDone();
        });
  }

  private static <T> T next(BlockingQueue<T> queue) throws InterruptedException {
    return Objects.requireNonNull(queue.poll(HANG_SECONDS, TimeUnit.SECONDS), "nothing came");
  }

  private static <T> CompletableFuture<T> inBackground(Supplier<T> call) {
    return CompletableFuture.supplyAsync(call, task -> new Thread(task).start())
        .orTimeout(HANG_SECONDS, TimeUnit.SECONDS);
  }

  private static ReceiveResponse.Builder records(int partition, int... offsets) {
    ReceiveResponse.Builder answer =
        ReceiveResponse.newBuilder().setLeaseMs((int) LEASE.toMillis());
    for (int offset : offsets) {
      // CRC32C's check value, that of "123456789".
      answer
          .addRecordsBuilder()
          .setLease("l" + offset)
          .setPartition(partition)
          .setOffset(offset)
          .setRecord(KeyValues.record("1234", "56789"))
          .setCrc32C(0xE3069283);
    }
    return answer;
  }

  private void deliver(int... offsets) throws InterruptedException {
    next(receives).answer(records(0, offsets).build());
  }

  private void answerEmpty(QueueEmptyReason reason, String advice) throws InterruptedException {
    next(receives).answer(records(0).setEmptyReason(reason).setAdvice(advice).build());
  }

  private Call<SettleRequest, SettleResponse> expect(String... settlements)
      throws InterruptedException {
    var call = next(settles);
    assertThat(call.request().getSettlementsList())
        .map(one -> one.getAction().name().replace("SETTLE_ACTION_", "") + " " + one.getLease())
        .containsExactly(settlements);
    return call;
  }

  private static SettleResponse results(SettleResult... results) {
    return SettleResponse.newBuilder().addAllResults(List.of(results)).build();
  }

  private static SettleResult failed(String reason) {
    ReasonInfo info = Reasons.info(Reasons.find(reason).orElseThrow());
    return SettleResult.newBuilder()
        .setOutcome(WriteOutcome.valueOf("WRITE_OUTCOME_" + info.getOutcome()))
        .setFailure(Failure.newBuilder().setCode(info.getGrpcCode()).setReason(reason))
        .build();
  }

  private void block(Job job) throws InterruptedException {
    started.add(job);
    finish.acquire();
  }

  private Worker busyWorker(WorkerOptions wanted) throws InterruptedException {
    Worker worker = client.worker(wanted, this::block);
    deliver(0);
    await().until(() -> !started.isEmpty());
    return worker;
  }

  @Test
  void leasesOnlyForIdleThreads() throws Exception {
    busyWorker(options.withThreads(3));
    var call = next(receives);
    assertThat(call.request().getMaxRecords()).isEqualTo(2);
    call.answer(records(0, 1, 2).build());
    finish.release();
    assertThat(next(receives).request().getMaxRecords()).isEqualTo(1);
  }

  @Test
  void settlementsThatWaitShareACall() throws Exception {
    client.worker(options, job -> {});
    deliver(0);
    var slow = expect("ACCEPT l0");
    deliver(1);
    deliver(2);
    next(receives);
    slow.answer(results(APPLIED));
    expect("ACCEPT l1", "ACCEPT l2");
  }

  @Test
  void aStuckPartitionDelaysNoOther() throws Exception {
    client.worker(options, job -> {});
    deliver(0);
    expect("ACCEPT l0");
    next(receives).answer(records(1, 7).build());
    expect("ACCEPT l7");
  }

  @Test
  void throwingReleasesWithAShortReasonThatKeepsItsCauses() throws Exception {
    client.worker(
        options,
        job -> {
          throw new AssertionError(
              "x".repeat(3_000), new UncheckedIOException(new IOException("disk")));
        });
    deliver(0);
    Settlement sent = expect("RELEASE l0").request().getSettlements(0);
    assertThat(sent.getReason())
        .startsWith("java.lang.AssertionError: x")
        .endsWith("x; caused by java.io.UncheckedIOException; caused by java.io.IOException: disk")
        .hasSizeLessThanOrEqualTo(1_000);
    assertThat(sent.hasDelayMs()).isFalse();
  }

  @Test
  void aJobsFirstChoiceCounts() throws Exception {
    busyWorker(options);
    Job job = next(started);
    job.release(Duration.ofMinutes(1));
    assertThatThrownBy(() -> job.reject("no")).hasMessageContaining("settled already");
    finish.release();
    assertThat(expect("RELEASE l0").request().getSettlements(0).getDelayMs()).isEqualTo(60_000);
  }

  @Test
  void aJobCannotBeSettledAfterItsHandler() throws Exception {
    client.worker(options, started::add);
    deliver(0);
    expect("ACCEPT l0");
    assertThatThrownBy(next(started)::giveBack).hasMessageContaining("before its handler ends");
  }

  @Test
  void aSettlementIsRepeatedThroughAFailoverAndABrokersDeath() throws Exception {
    Worker worker = busyWorker(options);
    worker.stop();
    finish.release();
    expect("ACCEPT l0").answer(results(failed("NO_LEADER")));
    expect("ACCEPT l0").answer(results(failed("OUTCOME_UNKNOWN")));
    expect("ACCEPT l0");
    first.stop();
    expect("ACCEPT l0").answer(results(APPLIED));
    assertThat(worker.ended()).succeedsWithin(HANG);
    assertThat(events).isEmpty();
  }

  @Test
  void leasesAreRenewedEvenWhileTheWorkerStops() throws Exception {
    Worker worker = busyWorker(options);
    for (int i = 0; i < 2; i++) {
      clock.pass(LEASE.dividedBy(3));
      expect("RENEW l0").answer(results(APPLIED));
      worker.stop();
    }
    assertThat(worker.ended()).isNotDone();
  }

  @Test
  void aLostLeaseIsReportedOnce() throws Exception {
    Worker worker = busyWorker(options);
    clock.pass(LEASE);
    expect("RENEW l0").answer(results(failed("LEASE_LOST")));
    await().until(() -> !events.isEmpty());
    worker.stop();
    finish.release();
    expect("ACCEPT l0").answer(results(failed("LEASE_LOST")));
    assertThat(worker.ended()).succeedsWithin(HANG);
    assertThat(events).containsExactly("lost jobs/0@0");
  }

  @Test
  void aHandlerThatSeesTheCancellationOfALostLeaseAcceptsNothing() throws Exception {
    busyWorker(options);
    clock.pass(LEASE);
    expect("RENEW l0").answer(results(failed("LEASE_LOST")));
    await().until(next(started)::isCancelled);
    finish.release();
    expect("RETURN l0");
  }

  @Test
  void aHandlerThatSeesItsLostLeaseAcceptsNothing() throws Exception {
    busyWorker(options);
    clock.pass(LEASE);
    expect("RENEW l0").answer(results(failed("LEASE_LOST")));
    await().until(next(started)::isLeaseLost);
    finish.release();
    expect("RETURN l0");
  }

  @Test
  void aCancelledHandlerRejectsNothing() throws Exception {
    Worker worker =
        client.worker(
            options.withCloseTimeout(Duration.ZERO),
            job -> {
              started.add(job);
              while (!job.isCancelled()) {
                LockSupport.park();
              }
              job.reject("interrupted");
            });
    deliver(0);
    next(started);
    worker.stop();
    expect("RETURN l0");
  }

  @Test
  void failedOutputReleasesARejectedJob() throws Exception {
    Producer output = output();
    client.worker(
        options,
        job -> {
          var unused = output.send(BAD);
          job.reject("sent for review");
        });
    deliver(0);
    expect("RELEASE l0");
  }

  /** Retention removes these records in ten minutes. */
  private static ReceiveResponse oldRecords(int... offsets) {
    ReceiveResponse.Builder answer = records(0, offsets).setRetentionTimeMs(3_600_000);
    answer
        .getRecordsBuilderList()
        .forEach(one -> one.setAppendTimeMs(System.currentTimeMillis() - 3_000_000));
    return answer.build();
  }

  @Test
  void aPostponementBeyondRetentionFailsTheJob() throws Exception {
    client.worker(options, job -> job.postpone(Duration.ofMinutes(job.offset())));
    next(receives).answer(oldRecords(1));
    expect("POSTPONE l1").answer(results(APPLIED));
    next(receives).answer(oldRecords(30));
    assertThat(expect("RELEASE l30").request().getSettlements(0).getReason())
        .contains("retention.group");
  }

  @Test
  void thePlainCallsRefuseOnlyPostponementsBeyondRetention() throws Exception {
    QueueClient queue = client.queue("mail", "jobs");
    Duration delay = Duration.ofMinutes(30);
    var received = inBackground(() -> queue.receive(2, Duration.ZERO));
    next(receives).answer(oldRecords(0, 1));
    assertThat(received).succeedsWithin(HANG);
    assertThatThrownBy(() -> queue.postpone("l0", delay))
        .isInstanceOfSatisfying(
            AlmadiaException.class,
            e ->
                assertThat(e.reason() + " " + e.outcome())
                    .isEqualTo("INVALID_ARGUMENT NOT_APPLIED"));
    var settled =
        inBackground(() ->
            queue.settle(
                List.of(Settlements.postpone("l0", delay), Settlements.delay("l1", delay))));
    expect("RELEASE l1").answer(results(APPLIED));
    assertThat(settled.join()).map(SettleResult::hasFailure).containsExactly(true, false);
  }

  @Test
  void jobsThatComeBeforeTheirTimeAreReportedOnce() throws Exception {
    client.worker(options.withThreads(4), this::block);
    ReceiveResponse.Builder answer = records(0, 0, 1, 2, 3);
    for (var one : answer.getRecordsBuilderList()) {
      Instant time = Instant.now().plusSeconds(one.getOffset() == 0 ? 30 : 3_600);
      one.setDeliveryCount(one.getOffset() == 1 ? 2 : 1)
          .setRecord(RecordRules.withTime(one.getRecord(), time));
    }
    next(receives).answer(answer.build());
    await().until(() -> started.size() == 4);
    assertThat(events).containsExactly("early jobs/0@2");
  }

  @Test
  void recordsThatArriveDuringAStopAreReturned() throws Exception {
    Worker worker = client.worker(options, this::block);
    var poll = next(receives);
    worker.stop();
    poll.answer(records(0, 0).build());
    expect("RETURN l0").answer(results(APPLIED));
    assertThat(worker.ended()).succeedsWithin(HANG);
    assertThat(started).isEmpty();
  }

  @Test
  void theCloseTimeoutInterruptsHandlersAndTheirDeliveriesDoNotCount() throws Exception {
    busyWorker(options.withCloseTimeout(Duration.ZERO)).stop();
    expect("RETURN l0");
    assertThat(next(started).isCancelled()).isTrue();
  }

  @Test
  void aCancelledHandlerThatReturnsAcceptsNothing() throws Exception {
    Worker worker =
        client.worker(
            options.withCloseTimeout(Duration.ZERO),
            job -> {
              started.add(job);
              while (!job.isCancelled()) {
                LockSupport.park();
              }
            });
    deliver(0);
    next(started);
    worker.stop();
    expect("RETURN l0");
  }

  /** Only the worker can end its linger. It refuses {@link #BAD} at once. */
  private Producer output() {
    return client.producer(
        "results",
        ProducerOptions.defaults().withoutIdempotence().withLinger(Duration.ofMinutes(1)));
  }

  @Test
  void anAcceptWaitsForItsJobsOutputWhileOtherJobsGoOn() throws Exception {
    outputs.holdAcks = true;
    Producer output = output();
    client.worker(
        options,
        job -> {
          if (job.offset() == 0) {
            var unused = output.send("key", "result");
          }
        });
    deliver(0);
    await().until(() -> outputs.heldCount() == 1);
    deliver(1);
    expect("ACCEPT l1").answer(results(APPLIED));
    outputs.release();
    expect("ACCEPT l0");
  }

  @Test
  void failedOutputReleasesOnlyItsOwnJob() throws Exception {
    Producer output = output();
    client.worker(
        options.withThreads(2),
        job -> {
          if (job.offset() == 0) {
            block(job);
          } else {
            var unused = output.send(BAD).exceptionally(logged -> null);
          }
        });
    deliver(0);
    next(started);
    deliver(1);
    var release = expect("RELEASE l1");
    assertThat(release.request().getSettlements(0).getReason()).contains("topic 'results'");
    release.answer(results(APPLIED));
    finish.release();
    expect("ACCEPT l0");
  }

  @Test
  void aHandlerThatHasWaitedForItsFailedRecordAcceptsItsJob() throws Exception {
    Producer output = output();
    client.worker(options, job -> assertThatThrownBy(output.send(BAD)::join).isNotNull());
    deliver(0);
    expect("ACCEPT l0");
  }

  @Test
  void aFailedRecordOfNoKnownJobReleasesTheJobsThatRun() throws Exception {
    busyWorker(options);
    var unused = output().send(BAD);
    finish.release(2);
    expect("RELEASE l0").answer(results(APPLIED));
    deliver(1);
    expect("ACCEPT l1");
  }

  @Test
  void aPlainAcceptFailsWithTheOutputSinceItsLease() throws Exception {
    QueueClient queue = client.queue("mail", "jobs");
    var received = inBackground(() -> queue.receive(1, Duration.ZERO));
    deliver(0);
    assertThat(received).succeedsWithin(HANG);
    var unused = output().send(BAD);

    assertThatThrownBy(() -> queue.accept("l0")).hasMessageContaining("topic 'results'");
    assertThat(settles).isEmpty();
  }

  @Test
  void aWorkerSaysWhoItIsAndWhetherItIsBusy() throws Exception {
    client.worker(options.withThreads(2), this::block);
    var idle = next(receives);
    assertThat(idle.request().getWorker())
        .matches(".+-" + ProcessHandle.current().pid() + "-[0-9a-f]{4}");
    assertThat(idle.request().getBusy()).isFalse();
    idle.answer(records(0, 0).build());
    assertThat(next(receives).request().getBusy()).isTrue();
  }

  @Test
  void anIsolatedJobRunsAloneUntilItIsSettled() throws Exception {
    client.worker(options.withThreads(8).withName("mailer"), this::block);
    ReceiveResponse.Builder answer = records(0, 0);
    answer.getRecordsBuilder(0).setLastDelivery(true).setIsolated(true);
    next(receives).answer(answer.build());
    assertThat(next(started).isLastDelivery()).isTrue();
    finish.release();
    var accept = expect("ACCEPT l0");
    assertThat(receives).isEmpty();
    accept.answer(results(APPLIED));
    ReceiveRequest after = next(receives).request();
    assertThat(after.getBusy()).isFalse();
    assertThat(after.getWorker()).isEqualTo("mailer");
  }

  @Test
  void aLastDeliveryThatIsNotIsolatedHoldsUpNoOtherJob() throws Exception {
    client.worker(options.withThreads(8), this::block);
    ReceiveResponse.Builder answer = records(0, 0);
    answer.getRecordsBuilder(0).setLastDelivery(true);
    next(receives).answer(answer.build());
    assertThat(next(receives).request().getMaxRecords()).isEqualTo(7);
  }

  @Test
  void aWorkerThatAnIsolatedJobWaitsForAsksAgainWhenItIsIdle() throws Exception {
    busyWorker(options.withThreads(2));
    answerEmpty(QueueEmptyReason.QUEUE_EMPTY_REASON_LAST_DELIVERY, "");
    finish.release();
    expect("ACCEPT l0").answer(results(APPLIED));
    assertThat(next(receives).request().getBusy()).isFalse();
    assertThat(events).isEmpty();
  }

  @Test
  void aJobBeyondItsTimeLimitIsReleasedWhateverItsHandlerChooses() throws Exception {
    client.worker(
        options.withJobTimeout(Duration.ofMillis(500)),
        job -> {
          try {
            block(job);
          } catch (InterruptedException e) {
            job.reject("too late");
          }
        });
    deliver(0);
    next(started);
    clock.pass(Duration.ofMillis(500));
    assertThat(expect("RELEASE l0").request().getSettlements(0).getReason())
        .isEqualTo("The job exceeded its time limit of 0.5 s");
  }

  @Test
  void aWorkerEndsWhenAllItsThreadsAreLost() throws Exception {
    Worker worker =
        client.worker(
            options.withJobTimeout(Duration.ofSeconds(1)),
            job -> {
              started.add(job);
              finish.acquireUninterruptibly();
            });
    next(receives).answer(records(0, 0).setLeaseMs(3_600_000).build());
    Job job = next(started);
    clock.pass(Duration.ofSeconds(1));
    await().until(job::isCancelled);
    await()
        .until(() -> {
          clock.pass(RunningJobs.GRACE);
          return !settles.isEmpty();
        });
    expect("RELEASE l0").answer(results(APPLIED));
    assertEndsInTime(worker, () -> {}, "stuck in jobs");
    finish.release();
  }

  @Test
  void untilEmptyWaitsForItsOwnHandlers() throws Exception {
    Worker worker =
        busyWorker(options.withThreads(2).withUntilEmpty(true).withCloseTimeout(Duration.ZERO));
    answerEmpty(QueueEmptyReason.QUEUE_EMPTY_REASON_CAUGHT_UP, "");
    assertThat(next(events)).isEqualTo("idle ");
    finish.release();
    expect("ACCEPT l0").answer(results(APPLIED));
    answerEmpty(QueueEmptyReason.QUEUE_EMPTY_REASON_CAUGHT_UP, "");
    assertThat(worker.ended()).succeedsWithin(HANG);
  }

  @Test
  void anOutageIsReportedAtItsBeginningOnceAMinuteAndAtItsEnd() throws Exception {
    WorkerListener listener =
        new WorkerListener() {
          @Override
          public void retrying(AlmadiaException why) {
            events.add("begins");
          }

          @Override
          public void stillRetrying(AlmadiaException why) {
            events.add("lasts");
          }

          @Override
          public void recovered() {
            events.add("ends");
          }
        };
    client.worker(options.withListener(listener), job -> {});
    for (int i = 0; i < 5; i++) {
      next(receives).fail("NO_LEADER");
    }
    var later = next(receives);
    clock.pass(OutageLog.REMINDER);
    later.fail("NO_LEADER");
    deliver();
    next(receives);
    assertThat(events).containsExactly("begins", "lasts", "ends");
  }

  @Test
  void aHandlerMayCloseItsWorker() throws Exception {
    CompletableFuture<Worker> worker = new CompletableFuture<>();
    worker.complete(client.worker(options, job -> worker.join().close()));
    deliver(0);
    expect("ACCEPT l0").answer(results(APPLIED));
    assertThat(worker.join().ended()).succeedsWithin(HANG);
  }

  private void assertEndsInTime(Worker worker, Runnable meanwhile, String message) {
    await()
        .until(() -> {
          clock.pass(HANG);
          meanwhile.run();
          return worker.ended().isDone();
        });
    assertThatThrownBy(worker.ended()::join).hasMessageContaining(message);
  }

  @Test
  void aStopWithoutAnswersReportsTheUnsettledJobs() throws Exception {
    Worker worker = busyWorker(options);
    assertEndsInTime(worker, worker::stop, "unsettled jobs");
    assertThat(next(events)).isEqualTo("lost jobs/0@0");
  }

  @Test
  void closingTheClientLetsItsWorkersFinishAndSend() throws Exception {
    Producer output = output();
    Worker worker =
        client.worker(
            options,
            job -> {
              block(job);
              var unused = output.send("key", "late");
            });
    deliver(0);
    next(started);
    Thread closer = new Thread(client::close);
    closer.start();
    await().until(() -> closer.getState() == Thread.State.WAITING);
    finish.release();

    expect("ACCEPT l0").answer(results(APPLIED));
    assertThat(worker.ended()).succeedsWithin(HANG);
    assertThat(outputs.logCopy()).containsExactly("late");
  }

  @Test
  void theDefaultStopEndsAfter24SecondsWhateverTheClientsTimeout() throws Exception {
    Worker worker = busyWorker(options);
    worker.stop();
    clock.pass(Duration.ofSeconds(24));
    assertThat(worker.ended())
        .failsWithin(HANG)
        .withThrowableThat()
        .withMessageContaining("unsettled");
  }

  @Test
  void onlyAWorkerThatEmptiesAQueueGivesUpOnBrokersThatAreNotUp() throws Exception {
    Worker once = client.worker(options.withUntilEmpty(true), job -> {});
    var call = next(receives);
    clock.pass(HANG);
    call.fail("NO_LEADER");
    assertEndsInTime(once, () -> {}, "NO_LEADER");

    client.worker(options, job -> {});
    call = next(receives);
    clock.pass(HANG);
    call.fail("NO_LEADER");
    deliver(0);
    expect("ACCEPT l0");
  }

  @Test
  void aKnownQueueMayBeMissingOnlyBriefly() throws Exception {
    Worker worker = client.worker(options, job -> {});
    deliver();
    next(receives).fail("QUEUE_NOT_FOUND");
    var again = next(receives);
    assertThat(second.connectionCount()).isPositive();
    clock.pass(WorkerRetries.MISSING_MAX);
    again.fail("QUEUE_NOT_FOUND");
    assertEndsInTime(worker, () -> {}, "QUEUE_NOT_FOUND");
  }

  @Test
  void aRefusalEndsTheWorker() throws Exception {
    Worker worker = client.worker(options, job -> {});
    next(receives).fail("THROTTLED");
    next(receives).fail("ACCESS_DENIED");
    assertEndsInTime(worker, () -> {}, "ACCESS_DENIED");
  }

  @Test
  void lossesAndAdviceAreReportedOnce() throws Exception {
    Worker worker = client.worker(options.withUntilEmpty(true), job -> {});
    next(receives).answer(records(0).addLosses(DataLoss.newBuilder().setLostRecords(5)).build());
    answerEmpty(QueueEmptyReason.QUEUE_EMPTY_REASON_OPEN_LIMIT, "raise it");
    answerEmpty(QueueEmptyReason.QUEUE_EMPTY_REASON_OPEN_LIMIT, "raise it");
    answerEmpty(QueueEmptyReason.QUEUE_EMPTY_REASON_CAUGHT_UP, "");
    assertThat(worker.ended()).succeedsWithin(HANG);
    assertThat(events).containsExactly("trimmed 5", "idle raise it", "idle ");
  }

  @Test
  void aDamagedRecordReachesNoHandler() throws Exception {
    client.worker(options.withThreads(2), this::block);
    ReceiveResponse.Builder answer = records(0, 0, 1);
    answer.getRecordsBuilder(1).setCrc32C(1);
    next(receives).answer(answer.build());
    expect("RETURN l0", "RELEASE l1");
    deliver(2);
    assertThat(next(started).offset()).isEqualTo(2);
  }

  @Test
  void aPlainReceiveIsRepeatedAndChecked() throws Exception {
    var received = inBackground(() -> client.queue("mail", "jobs").receive(1, Duration.ZERO));
    next(receives).fail("OUTCOME_UNKNOWN");
    ReceiveResponse.Builder answer = records(0, 4);
    answer.getRecordsBuilder(0).getRecordBuilder().clearKey();
    next(receives).answer(answer.build());
    assertThatThrownBy(received::join).hasMessageContaining("offset 4 has a checksum");
  }

  @Test
  void aPlainSettleRepeatsOnlyPassingFailures() throws Exception {
    List<Settlement> all = Stream.of("a", "b", "c", "d").map(Settlements::accept).toList();
    var settled = inBackground(() -> client.queue("mail", "jobs").settle(all));
    next(settles)
        .answer(
            results(APPLIED, failed("NO_LEADER"), failed("LEASE_LOST"), failed("OUTCOME_UNKNOWN")));
    expect("ACCEPT b", "ACCEPT d").answer(results(APPLIED, failed("NO_LEADER")));
    expect("ACCEPT d").fail("ACCESS_DENIED");
    assertThat(settled.join()).startsWith(APPLIED, APPLIED, failed("LEASE_LOST"));
    assertThat(settled.join().get(3).getOutcome()).isEqualTo(WriteOutcome.WRITE_OUTCOME_UNKNOWN);
  }

  @Test
  void valuesOutOfRangeNameTheRange() {
    QueueClient queue = client.queue("mail", "jobs");
    assertThatThrownBy(() -> options.withThreads(0)).hasMessage("threads: 1 to 1,000");
    assertThatThrownBy(() -> queue.receive(0, LEASE)).hasMessage("maxRecords: 1 to 1,000");
    assertThatThrownBy(() -> queue.receive(1, Duration.ofDays(50))).hasMessage("wait: 0 to 30 s");
    assertThatThrownBy(() -> queue.release("a", Duration.ofDays(8)))
        .hasMessage("delay: 0 to 7 days");
  }
}
