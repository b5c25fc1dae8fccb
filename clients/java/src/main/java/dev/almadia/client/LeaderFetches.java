// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import dev.almadia.internal.v1.OpaqueFetchPartitionsResponse;
import dev.almadia.v1.FetchPartitionsRequest;
import dev.almadia.v1.TopicPartition;
import io.grpc.CallOptions;
import io.grpc.Context;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Makes a member's FetchPartitions calls. Call it under the membership's lock.
 *
 * @param home the broker of the member's stream
 * @param callbacks starts the calls outside the lock, because a call may fail at once
 * @param locked runs a step under the lock
 */
record LeaderFetches(
    LeaderLocator leaders,
    BrokerConnections.Target home,
    CallbackQueue callbacks,
    Consumer<Runnable> locked)
    implements DirectReads.Leaders {
  /** A frozen leader or a slow read holds back the partitions of a call for at most so long. */
  private static final Duration DEADLINE = Duration.ofSeconds(3);

  /** If the leader seems to be at the stream's own address, that address is a load balancer's. */
  @Override
  public DirectReads.@Nullable Route find(int brokerId, TopicPartition led) {
    BrokerConnections.Target target = leaders.find(brokerId, led.getTopic(), led.getPartition());
    if (target == null || target.equals(home)) {
      return null;
    }
    // The calls must not end with the gRPC context of an application's thread.
    return (request, answer) ->
        callbacks.add(() -> Context.ROOT.run(() -> start(target, request, answer)));
  }

  private void start(
      BrokerConnections.Target target,
      FetchPartitionsRequest request,
      Consumer<Optional<OpaqueFetchPartitionsResponse>> answer) {
    CallOptions options =
        CallOptions.DEFAULT.withDeadlineAfter(
            target.clock().realTime(DEADLINE).toNanos(), TimeUnit.NANOSECONDS);
    ClientCalls.asyncUnaryCall(
        target.streams().newCall(OpaqueMethods.FETCH_PARTITIONS, options),
        request,
        new StreamObserver<>() {
          private Optional<OpaqueFetchPartitionsResponse> response = Optional.empty();

          @Override
          public void onNext(OpaqueFetchPartitionsResponse message) {
            response = Optional.of(message);
          }

          // The stream reads the partitions next, and reports a failure that lasts.
          @Override
          public void onError(Throwable error) {
            locked.accept(() -> answer.accept(Optional.empty()));
          }

          @Override
          public void onCompleted() {
            locked.accept(() -> answer.accept(response));
          }
        });
  }
}
