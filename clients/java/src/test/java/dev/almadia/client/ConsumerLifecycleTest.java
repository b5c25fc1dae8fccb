// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import static dev.almadia.client.Hang.HANG;
import static dev.almadia.client.Hang.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.almadia.client.micrometer.ConsumerMetrics;
import dev.almadia.v1.Position;
import dev.almadia.v1.TopicPartition;
import io.grpc.Status;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A consumer waits for its brokers, and ends with its owner. A poll has five records. */
class ConsumerLifecycleTest {
  private static final ConsumerOptions OPTIONS =
      ConsumerOptions.of("billing", FakeGroup.TOPIC).withCommitInterval(Duration.ofHours(1));

  private final FakeGroup group = new FakeGroup(1, 20, 10);
  private ScriptedServer server;
  private AlmadiaClient client;

  @BeforeEach
  void start() throws IOException {
    server = new ScriptedServer(group);
    client = new ManualClock().client(server);
  }

  @AfterEach
  void stop() {
    client.close();
    server.close();
    assertThat(group.offences()).isEmpty();
  }

  @Test
  void theFirstJoinOutlastsTheClientsTimeout() {
    group.refuse(Status.UNAVAILABLE.asRuntimeException());
    ClientOptions hasty = ManualClock.options(server).timeout(Duration.ofMillis(1)).build();
    try (AlmadiaClient early = new AlmadiaClient(hasty, new ManualClock());
        GroupConsumer consumer = early.consumer(OPTIONS)) {
      await().until(() -> group.streams() >= 3 || consumer.ended().isDone());
      group.refuse(null);
      assertThat(consumer.poll(HANG)).isNotEmpty();
    }
  }

  @Test
  void aClosingClientLetsItsConsumersCommitAndLeave() {
    AtomicInteger handled = new AtomicInteger();
    GroupConsumer consumer = client.consumer(OPTIONS, record -> handled.incrementAndGet());
    await().until(() -> handled.get() == 20);
    client.close();

    assertThat(consumer.ended()).succeedsWithin(HANG);
    assertThat(group.committed(0)).isEqualTo(20);
    assertThat(group.leaves()).isOne();
  }

  @Test
  void aDroppedConsumerCommitsWhatWasFinishedAndLeaves() {
    SimpleMeterRegistry registry = new SimpleMeterRegistry();
    pollTwiceAndDrop(OPTIONS.withListener(new ConsumerMetrics(registry)));

    await()
        .pollInterval(Duration.ofMillis(200))
        .until(() -> {
          System.gc();
          return group.leaves() == 1;
        });
    assertThat(group.committed(0)).isEqualTo(5);
  }

  private void pollTwiceAndDrop(ConsumerOptions options) {
    CompletableFuture<GroupConsumer> made = new CompletableFuture<>();
    made.complete(client.consumer(options.withOnRevoke(partition -> made.join().commit())));
    made.join().poll(HANG);
    made.join().poll(HANG);
  }

  @Test
  void anUnreadConsumerAsksForACollectionEverMoreRarely() {
    UnreadWatch watch = new UnreadWatch();
    long second = Duration.ofSeconds(1).toNanos();
    assertThat(watch.isSuspect(0, false)).isFalse();
    assertThat(watch.isSuspect(30 * second, true)).isTrue();
    assertThat(watch.isSuspect(59 * second, true)).isFalse();
    watch.read();
    assertThat(watch.isSuspect(60 * second, true)).isFalse();
    assertThat(watch.isSuspect(120 * second, true)).isTrue();
  }

  @Test
  void afterACloseOnePollIsEmptyAndTheLastPollCannotBeCommitted() {
    GroupConsumer consumer = client.consumer(OPTIONS);
    consumer.poll(HANG);
    consumer.close();

    assertThatThrownBy(consumer::commit).isInstanceOf(AlmadiaException.class);
    assertThat(consumer.poll(HANG)).isEmpty();
    assertThatThrownBy(() -> consumer.poll(HANG)).hasMessageContaining("is closed");
  }

  @Test
  void pauseResumeAndSeekIgnoreAPartitionOfAnotherMember() {
    try (GroupConsumer consumer = client.consumer(OPTIONS)) {
      consumer.poll(HANG);
      List<TopicPartition> both = List.of(FakeGroup.at(1), FakeGroup.at(0));
      consumer.pause(both);
      consumer.seek(FakeGroup.at(1), Position.newBuilder().setOffset(9).build());
      consumer.resume(both);
      assertThat(consumer.poll(HANG).get(0).offset()).isEqualTo(5);
    }
  }
}
