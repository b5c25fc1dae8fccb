// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import static dev.almadia.client.Hang.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.v1.Position;
import dev.almadia.v1.TopicPartition;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The turns, failures, callbacks and commits of a handler, in two partitions that begin empty. */
class ConsumerHandlerTest {
  private static final ConsumerOptions AUTOMATIC =
      ConsumerOptions.of("billing", FakeGroup.TOPIC).withCommitInterval(Duration.ofMillis(100));
  private static final ConsumerOptions MANUAL = AUTOMATIC.withManualCommits();

  private final FakeGroup group = new FakeGroup(2, 0, 10);
  private final List<String> events = new CopyOnWriteArrayList<>();
  private final CompletableFuture<GroupConsumer> made = new CompletableFuture<>();
  private final CountDownLatch goOn = new CountDownLatch(1);
  private ScriptedServer server;
  private AlmadiaClient client;

  @BeforeEach
  void start() throws IOException {
    server = new ScriptedServer(group);
    client = new ManualClock().client(server);
  }

  @AfterEach
  void stop() {
    goOn.countDown();
    client.close();
    server.close();
    assertThat(group.offences()).isEmpty();
  }

  /** Notes each record as "partition/offset" before the handler gets it. */
  private GroupConsumer open(ConsumerOptions options, RecordHandler handler) {
    made.complete(
        client.consumer(
            options,
            record -> {
              events.add(placeOf(record));
              handler.handle(record);
            }));
    await().until(() -> made.join().assignment().size() == 2);
    return made.join();
  }

  private static String placeOf(ConsumedRecord record) {
    return record.partition() + "/" + record.offset();
  }

  private RecordHandler holding(String place) {
    return record -> {
      if (placeOf(record).equals(place)) {
        goOn.await();
      }
    };
  }

  private void appendUntil(int partition, int records, String event) {
    group.append(partition, records);
    await().until(() -> events.contains(event));
  }

  @Test
  void aLongTurnGivesWayAndKeepsItsBufferedRecords() {
    AtomicInteger counted = new AtomicInteger();
    ConsumerListener meters =
        new ConsumerListener() {
          @Override
          public void processed(TopicPartition partition, int records, long nanos) {
            counted.addAndGet(records);
          }
        };
    GroupConsumer consumer = open(AUTOMATIC.withThreads(1).withListener(meters), holding("0/1"));
    appendUntil(0, 5, "0/1");
    long beganNanos = System.nanoTime();
    group.append(1, 1);
    await().until(() -> consumer.lagRecords() == 5);
    await().until(() -> System.nanoTime() - beganNanos > RecordTurns.TURN_NANOS);
    goOn.countDown();

    await().until(() -> counted.get() == 6);
    assertThat(events).containsExactly("0/0", "0/1", "1/0", "0/2", "0/3", "0/4");
    assertThat(group.seeks()).isZero();
  }

  @Test
  void theOnRevokeOfAnotherPartitionRunsAfterTheRecordInHand() {
    ConsumerOptions options = AUTOMATIC.withThreads(1).withOnRevoke(one -> events.add("revoke"));
    GroupConsumer consumer = open(options, holding("0/1"));
    appendUntil(0, 5, "0/1");
    group.revoke(1);
    await().until(consumer.membership()::isCallDue);
    goOn.countDown();

    await().until(() -> events.contains("0/4"));
    assertThat(events).containsExactly("0/0", "0/1", "revoke", "0/2", "0/3", "0/4");
  }

  @Test
  void aRetriedPartitionCountsAsStoppedUntilASeekSkipsItsRecord() {
    GroupConsumer consumer =
        open(
            AUTOMATIC,
            record -> {
              if (placeOf(record).equals("0/2")) {
                throw new InterruptedException("as any other failure");
              }
            });
    group.append(0, 3);
    await().until(() -> events.stream().filter("0/2"::equals).count() >= 2);
    appendUntil(1, 1, "1/0");
    assertThat(consumer.stoppedPartitions()).containsExactly(FakeGroup.at(0));
    assertThat(consumer.positions()).containsEntry(FakeGroup.at(0), 2L);

    consumer.seek(FakeGroup.at(0), Position.newBuilder().setOffset(3).build());
    await().until(() -> group.committed(0) == 3);
    assertThat(consumer.stoppedPartitions()).isEmpty();
  }

  @Test
  void onAssignRunsBeforeTheFirstRecordAndAgainAfterItHasThrown() {
    AtomicBoolean fails = new AtomicBoolean(true);
    group.append(0, 5);
    open(
        AUTOMATIC.withOnAssign(partition -> {
          if (partition.getPartition() == 0) {
            events.add("assign");
            if (fails.getAndSet(false)) {
              throw new IllegalStateException("the database is away");
            }
            made.join().seek(partition, Position.newBuilder().setOffset(3).build());
          }
        }),
        record -> {});

    await().until(() -> group.committed(0) == 5);
    assertThat(events).containsExactly("assign", "assign", "0/3", "0/4");
  }

  @Test
  void aHandlersCommitIncludesItsRecordAndNoOtherPartition() {
    open(
        MANUAL,
        record -> {
          if (record.partition() == 1) {
            made.join().commit();
            events.add("committed " + group.committed(0) + " and " + group.committed(1));
          }
        });
    appendUntil(0, 5, "0/4");
    group.append(1, 1);

    await().until(() -> events.size() == 7);
    assertThat(events).endsWith("committed 0 and 1");
  }

  @Test
  void aCommitDoesNotPassTheRecordOfAnotherHandler() {
    CompletableFuture<ConsumedRecord> held = new CompletableFuture<>();
    open(
        MANUAL,
        record -> {
          if (placeOf(record).equals("0/2")) {
            held.complete(record);
            goOn.await();
          } else if (record.partition() == 1) {
            made.join().commit(held.join());
            events.add("committed");
          }
        });
    group.append(0, 5);
    appendUntil(1, 1, "committed");

    assertThat(group.committed(0)).isEqualTo(2);
  }

  @Test
  void aCommitInOnRevokeCoversWhatWasFinishedWhenItBegan() {
    ConsumerOptions options =
        MANUAL.withOnRevoke(partition -> {
          if (partition.getPartition() == 1) {
            appendUntil(0, 5, "0/9");
            made.join().commit();
          }
        });
    GroupConsumer consumer = open(options, record -> {});
    appendUntil(0, 5, "0/4");
    await().until(() -> consumer.lagRecords() == 0);
    group.revoke(1);

    await().until(() -> group.released().contains(1));
    assertThat(group.committed(0)).isEqualTo(5);
  }

  @Test
  void withManualCommitsAPartitionMovesWithoutACommit() {
    open(MANUAL, record -> {});
    appendUntil(0, 5, "0/4");
    group.revoke(0);

    await().until(() -> group.released().contains(0));
    assertThat(group.committed(0)).isZero();
  }

  @Test
  void aHandlerThatReturnsAfterItsCancellationHasNotProcessedItsRecord() {
    CompletableFuture<Void> returned = new CompletableFuture<>();
    ConsumerListener turns =
        new ConsumerListener() {
          @Override
          public void processed(TopicPartition partition, int records, long nanos) {
            returned.complete(null);
          }
        };
    GroupConsumer consumer =
        open(
            AUTOMATIC.withListener(turns),
            record -> {
              try {
                goOn.await();
              } catch (InterruptedException e) {
                // The handler gives up quietly.
              }
            });
    appendUntil(0, 1, "0/0");
    OwnedPartition partition = consumer.membership().asked(held -> held.find(FakeGroup.at(0)));
    // An interrupted close does not wait for the handlers.
    Thread.currentThread().interrupt();
    consumer.close();
    assertThat(Thread.interrupted()).isTrue();

    returned.join();
    assertThat(partition.workedOffset).isZero();
  }
}
