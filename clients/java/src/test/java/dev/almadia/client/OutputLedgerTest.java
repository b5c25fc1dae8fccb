// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.Status;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** What blocks a commit, and what flush and close raise. */
class OutputLedgerTest {
  private final AtomicInteger lingersEnded = new AtomicInteger();
  private final OutputLedger ledger = new OutputLedger();
  private final OutputLedger.Account producer = ledger.account("t", lingersEnded::incrementAndGet);

  private SendFuture<String> queue() {
    SendFuture<String> record = new SendFuture<>();
    producer.add(record);
    return record;
  }

  private static void store(SendFuture<String> record) {
    record.complete("stored");
    OutputLedger.settle(List.of(record));
  }

  private static SendFuture<String> fail(SendFuture<String> record, String message) {
    record.fail(ProducerErrors.notSent(Status.Code.INVALID_ARGUMENT, message));
    OutputLedger.settle(List.of(record));
    return record;
  }

  private CompletableFuture<Void> commit() {
    return ledger.stored(0, ledger.mark());
  }

  @Test
  void aCommitWaitsForTheRecordsBeforeItsMarkOnly() {
    var first = queue();
    var second = queue();
    var commit = commit();
    var unusedLater = queue();

    store(second);
    assertThat(commit).isNotDone();
    assertThat(lingersEnded).hasValue(1);
    store(first);
    assertThat(commit).isCompleted();
  }

  @Test
  void anAcceptIgnoresOnlyTheRecordsOfOtherJobs() {
    var job = new OutputLedger.JobToken();
    try {
      OutputLedger.setCurrentJob(new OutputLedger.JobToken());
      var unused = queue();
      assertThat(ledger.stored(0, ledger.mark(), job)).isCompleted();

      OutputLedger.setCurrentJob("the partition that this thread has polled last");
      var record = queue();
      var accept = ledger.stored(0, ledger.mark(), job);
      assertThat(accept).isNotDone();
      fail(record, "too large");
      assertThat(accept).isCompletedExceptionally();
    } finally {
      OutputLedger.setCurrentJob(null);
    }
  }

  @Test
  void aRecordThatFollowsSettledOnesIsAwaitedToo() {
    store(queue());
    var unused = queue();

    assertThat(commit()).isNotDone();
  }

  @Test
  void aFailureBlocksOnlyTheRangesThatHoldIt() {
    store(queue());
    long before = ledger.mark();
    fail(queue(), "refused");
    long after = ledger.mark();
    store(queue());

    assertThat(ledger.stored(0, before)).isCompleted();
    assertThat(ledger.stored(before, after)).isCompletedExceptionally();
    assertThat(ledger.stored(after, ledger.mark())).isCompleted();
  }

  @Test
  void waitingExcusesThatRecordAndNoOther() {
    var first = queue();
    var second = queue();
    fail(first, "first");
    fail(second, "second");

    assertThatThrownBy(first::join).hasMessageContaining("first");
    assertThatThrownBy(commit()::join).hasMessageContaining("second");
    assertThatThrownBy(second.thenApply(String::length)::get).hasMessageContaining("second");
    assertThat(commit()).isCompleted();
    assertThat(ledger.unseen()).isNull();
  }

  @Test
  void aWaitThatTimesOutExcusesNothing() {
    var record = queue();
    assertThatThrownBy(() -> record.get(0, TimeUnit.SECONDS)).isInstanceOf(TimeoutException.class);
    assertThat(record.getNow("not yet")).isEqualTo("not yet");
    fail(record, "refused");

    assertThat(commit()).isCompletedExceptionally();
    assertThat(ledger.unseen()).isNotNull();
  }

  @Test
  void aCallbackForFailuresSeesAFailureButDoesNotExcuseIt() {
    var record = queue();
    var unused = record.thenAccept(stored -> {}).exceptionally(logged -> null);
    fail(record, "refused");

    assertThat(ledger.unseen()).isNull();
    assertThat(commit()).isCompletedExceptionally();
  }

  @Test
  void anUnseenFailureIsRaisedOnceAndStillBlocks() {
    var record = queue();
    var unused = record.thenAccept(stored -> {});
    record.observe((stored, failure) -> {});
    fail(record, "refused");

    ledger.account("other", () -> {}).raiseUnseen();
    assertThatThrownBy(producer::raiseUnseen)
        .hasMessage("a record for topic 't' has failed: refused");
    ledger.raiseUnseen();
    assertThat(commit()).isCompletedExceptionally();
  }

  @Test
  void aCancelledFutureDoesNotHideItsRecord() {
    var record = queue();
    record.cancel(false);
    var commit = commit();
    assertThat(commit).isNotDone();

    fail(record, "refused");
    assertThat(commit).isCompletedExceptionally();
  }

  @Test
  void failuresBeyondTheBoundBlockUntilEachIsAwaited() {
    List<SendFuture<String>> records = new ArrayList<>();
    for (int i = 0; i < 3 * FailedRecords.GROUPS_MAX; i++) {
      records.add(fail(queue(), "refused"));
    }
    assertThat(ledger.unseen()).hasMessageStartingWith("3000 records have failed");

    for (SendFuture<String> record : records.subList(1, records.size())) {
      assertThatThrownBy(record::join).isNotNull();
    }
    assertThat(commit()).isCompletedExceptionally();
    assertThatThrownBy(records.get(0)::join).isNotNull();
    assertThat(commit()).isCompleted();
    assertThat(ledger.unseen()).isNull();
  }
}
