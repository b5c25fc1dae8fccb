// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.grpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.almadia.broker.core.Caller;
import dev.almadia.broker.security.ManualTime;
import dev.almadia.broker.security.quota.Quotas;
import dev.almadia.internal.v1.OpaqueProduceRequest;
import dev.almadia.v1.AccessServiceGrpc;
import dev.almadia.v1.DeleteQuotaRequest;
import dev.almadia.v1.FetchRequest;
import dev.almadia.v1.PrincipalQuota;
import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.grpc.stub.ServerCalls;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class QuotaGateTest {
  private static final OpaqueProduceRequest HUNDRED_BYTES =
      OpaqueProduceRequest.newBuilder().setTopic("x".repeat(98)).build();

  private final ManualTime time = new ManualTime();
  private final PrincipalQuota.Builder quota = PrincipalQuota.newBuilder();
  private final QuotaGate gate =
      new QuotaGate(
          new Quotas(principal -> quota.build(), time.runtime),
          () -> new Caller(Caller.Kind.API_KEY, "key:admin", List.of(), "", Caller.NEVER),
          caller -> true);
  private int read;

  @Test
  void writesThatArriveTogetherAreReadAtTheRateAndTheExcessIsThrottled() {
    quota.setInBytesPerSecond(1_000);
    assertThatThrownBy(
            () -> IntStream.range(0, 120).forEach(i -> start(DataMethods.PRODUCE, HUNDRED_BYTES)))
        .hasMessageContaining("in_bytes_per_second of 1000");
    assertThat(read).isEqualTo(11);
    time.advance(QuotaGate.WAIT_MS_MAX / 2);
    assertThat(read).isEqualTo(61);

    start(DataMethods.FETCH, FetchRequest.getDefaultInstance());
    assertThat(read).as("a read does not wait for writes").isEqualTo(62);
  }

  @Test
  void aCallThatWouldMissItsDeadlineIsRefusedUnread() {
    quota.setInBytesPerSecond(25);
    start(DataMethods.PRODUCE, HUNDRED_BYTES);
    Context hurried = Context.ROOT.withDeadlineAfter(2, TimeUnit.SECONDS, time.runtime.timers());
    assertThatThrownBy(() -> hurried.run(() -> start(DataMethods.PRODUCE, HUNDRED_BYTES)))
        .hasMessageContaining("retry in 3000 ms");
    assertThat(read).isEqualTo(1);
  }

  @Test
  void aCancelledCallFreesItsPlaceAndAnAdministratorNeedsNone() {
    quota.setMaxCalls(1);
    try (var first = Context.ROOT.withCancellation()) {
      first.run(() -> start(DataMethods.PRODUCE, HUNDRED_BYTES));
      assertThatThrownBy(() -> start(DataMethods.PRODUCE, HUNDRED_BYTES))
          .hasMessageContaining("max_calls");
      start(AccessServiceGrpc.getDeleteQuotaMethod(), DeleteQuotaRequest.getDefaultInstance());
    }
    start(DataMethods.PRODUCE, HUNDRED_BYTES);
    assertThat(read).isEqualTo(3);
  }

  /** Starts a call whose transport delivers its message as soon as it is requested. */
  private <Q, R> void start(MethodDescriptor<Q, R> method, Q message) {
    CompletableFuture<Integer> requested = new CompletableFuture<>();
    ServerCall<Q, R> transport =
        new ServerCall<>() {
          @Override
          public void request(int messages) {
            requested.complete(messages);
          }

          @Override
          public void sendHeaders(Metadata headers) {}

          @Override
          public void sendMessage(R response) {}

          @Override
          public void close(Status status, Metadata trailers) {}

          @Override
          public boolean isCancelled() {
            return false;
          }

          @Override
          public MethodDescriptor<Q, R> getMethodDescriptor() {
            return method;
          }

          @Override
          public Attributes getAttributes() {
            return new QuotaGate.Connections().transportReady(Attributes.EMPTY);
          }
        };
    ServerCall.Listener<Q> listener =
        gate.interceptCall(
            transport, new Metadata(), ServerCalls.asyncUnaryCall((request, response) -> read++));
    var unused =
        requested.thenRun(() -> {
          listener.onMessage(message);
          listener.onHalfClose();
        });
  }
}
