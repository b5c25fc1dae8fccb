// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import static dev.almadia.client.Hang.HANG;
import static dev.almadia.client.Hang.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.BytesValue;
import dev.almadia.v1.ConsumerServiceGrpc;
import io.grpc.Detachable;
import io.grpc.KnownLength;
import io.grpc.ServerServiceDefinition;
import io.grpc.protobuf.ProtoUtils;
import io.grpc.stub.ServerCalls;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/** All subscriptions of the JVM share one bound, which these tests observe. */
@Isolated
class RawMessageTest {
  private static final int BYTES = 20_000;
  private static final List<Stretch> ALL = List.of(new Stretch(0, 0, Stretch.NO_END));

  private final ManualClock clock = new ManualClock();
  private int openBuffers;

  /** A message in pooled buffers, each byte of which has this value. */
  private final class Pooled extends ByteArrayInputStream implements Detachable, KnownLength {
    Pooled(int value) {
      super(new byte[BYTES]);
      Arrays.fill(buf, (byte) value);
    }

    @Override
    public InputStream detach() {
      openBuffers++;
      return this;
    }

    @Override
    public void close() {
      openBuffers--;
    }
  }

  private static boolean holdsBuffers() {
    return OpaqueMethods.SUBSCRIBED_DIRECT_BYTES.availablePermits()
        < OpaqueMethods.SUBSCRIBED_DIRECT_BYTES_MAX;
  }

  @Test
  void messagesBeyondTheBoundAreCopiedAndEachBufferIsReleasedOnce() {
    var directBytes = new Semaphore(2 * BYTES);
    var receiver = new RawMessage.Receiver(directBytes);
    var messages = List.of(1, 2, 3).stream().map(n -> receiver.parse(new Pooled(n))).toList();
    assertThat(openBuffers).isEqualTo(2);

    messages.get(1).moveToHeap();
    assertThat(openBuffers).isEqualTo(1);
    for (int i = 0; i < messages.size(); i++) {
      assertThat(messages.get(i).take().toByteArray()).hasSize(BYTES).containsOnly(i + 1);
      messages.get(i).moveToHeap();
    }
    assertThat(openBuffers).isZero();
    assertThat(directBytes.availablePermits()).isEqualTo(2 * BYTES);
  }

  @Test
  void recordsStayIntactWhileLaterMessagesReuseTheArray() throws Exception {
    List<ReadRecord> kept = new ArrayList<>();
    try (var cluster = new ReadCluster(1, 1);
        var client = clock.client(cluster.node(1).server);
        var subscription = client.subscribe("t", ALL)) {
      while (kept.size() < 200) {
        kept.addAll(subscription.poll(HANG).records());
      }
    }
    assertThat(kept).allMatch(each -> String.valueOf(each.offset()).equals(each.valueText()));
  }

  @Test
  void aClosedSubscriptionHoldsNoBuffers() throws Exception {
    await().until(() -> !holdsBuffers());
    try (var cluster = new ReadCluster(1, 1);
        var client = clock.client(cluster.node(1).server)) {
      var subscription = client.subscribe("t", ALL);
      await().until(RawMessageTest::holdsBuffers);
      subscription.close();
      await().until(() -> !holdsBuffers());
    }
  }

  @Test
  void aForgottenSubscriptionHoldsNoBuffersOnceItsClientIsClosed() throws Exception {
    await().until(() -> !holdsBuffers());
    try (var cluster = new ReadCluster(1, 1)) {
      try (var client = clock.client(cluster.node(1).server)) {
        var unused = client.subscribe("t", ALL);
        await().until(RawMessageTest::holdsBuffers);
      }
      await().until(() -> !holdsBuffers());
    }
  }

  @Test
  void aResponseThatIsGarbageIsAskedForAgain() throws Exception {
    var garbage = BytesValue.of(ByteString.copyFrom(new byte[BYTES]));
    var bytes = ProtoUtils.marshaller(garbage);
    var calls = new AtomicInteger();
    var service =
        ServerServiceDefinition.builder(ConsumerServiceGrpc.SERVICE_NAME)
            .addMethod(
                ConsumerServiceGrpc.getSubscribeMethod().toBuilder(bytes, bytes).build(),
                ServerCalls.asyncServerStreamingCall((request, out) -> {
                  calls.incrementAndGet();
                  out.onNext(garbage);
                }))
            .build();
    try (var server = new ScriptedServer(() -> service);
        var client = clock.client(server);
        var subscription = client.subscribe("t", ALL)) {
      await().until(() -> subscription.poll(Duration.ZERO) == null && calls.get() > 1);
      assertThat(subscription.lastFailure()).hasMessageContaining("Failed to read message");
    }
  }
}
