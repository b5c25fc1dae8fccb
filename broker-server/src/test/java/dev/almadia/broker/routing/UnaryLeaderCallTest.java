// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.routing;

import static dev.almadia.broker.routing.VirtualBroker.errorOf;
import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Caller;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.routing.core.Route;
import dev.almadia.broker.transport.core.Hop;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.broker.transport.grpc.Forwarder;
import dev.almadia.internal.v1.BrokerServiceGrpc;
import dev.almadia.internal.v1.GetReplicasRequest;
import dev.almadia.internal.v1.GetReplicasResponse;
import io.grpc.Context;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class UnaryLeaderCallTest {
  private static final BrokerError TRANSIENT = Retryable.metadataBehind();
  private static final BrokerError FINAL = Errors.internal(1);
  private static final Route HERE = new Route.Local(5, 1);

  private final VirtualBroker broker = new VirtualBroker();
  private final List<Integer> dialed = new ArrayList<>();
  private final Forwarder unconnected =
      new Forwarder(
          1,
          broker,
          brokerId -> {
            dialed.add(brokerId);
            return null;
          });
  private final UnaryLeaderCall<GetReplicasRequest, GetReplicasResponse> call =
      new UnaryLeaderCall<>(
          broker.context,
          unconnected,
          BrokerServiceGrpc.getGetReplicasMethod(),
          GetReplicasRequest.getDefaultInstance(),
          Forwarder.Effect.READ);

  private static CompletableFuture<GetReplicasResponse> answer() {
    return CompletableFuture.completedFuture(GetReplicasResponse.getDefaultInstance());
  }

  /** The error that ends a call whose first tries fail like this. */
  private BrokerError errorAfter(
      UnaryLeaderCall<?, GetReplicasResponse> prepared, BrokerError... errors) {
    var left = List.of(errors).iterator();
    var response =
        prepared.start(
            broker.budget(1_000),
            () -> HERE,
            leader -> left.hasNext() ? Async.refused(left.next()) : answer());
    broker.advance(1_000);
    return errorOf(response);
  }

  @Test
  void onlyATransientErrorIsRetried() {
    assertThat(errorAfter(call, TRANSIENT, FINAL)).isEqualTo(FINAL);
  }

  @Test
  void anOwnRuleReplacesTheUsualOne() {
    assertThat(errorAfter(call.retryingIf(FINAL::equals), FINAL, TRANSIENT)).isEqualTo(TRANSIENT);
  }

  @Test
  void aForwardedCallIsNotRetried() {
    assertThat(errorAfter(call.withHop(Hop.FORWARDED), TRANSIENT)).isEqualTo(TRANSIENT);
  }

  @Test
  void aCancelledCallIsNotRetried() {
    Context.CancellableContext cancelled = Context.ROOT.withCancellation();
    cancelled.close();

    assertThat(errorAfter(call.serving(CallContext.detached(Caller.SYSTEM, cancelled)), TRANSIENT))
        .isEqualTo(TRANSIENT);
  }

  @Test
  void eachTryFollowsTheNewestRoute() {
    var routes = List.of(new Route.Forward(2, 5), new Route.Forward(3, 5), HERE).iterator();
    var response = call.start(broker.budget(1_000), routes::next, leader -> answer());

    broker.advance(1_000);

    assertThat(dialed).containsExactly(2, 3);
    assertThat(response).isCompleted();
  }
}
