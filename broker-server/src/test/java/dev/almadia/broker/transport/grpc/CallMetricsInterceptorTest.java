// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.grpc;

import static dev.almadia.broker.Waits.HANG_MS;
import static dev.almadia.broker.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.almadia.v1.ClusterServiceGrpc;
import dev.almadia.v1.GetServerInfoRequest;
import dev.almadia.v1.GetServerInfoResponse;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.micrometer.core.instrument.Timer;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A call counts once, as what its client heard. */
class CallMetricsInterceptorTest {
  private final SimpleMeterRegistry meters = new SimpleMeterRegistry();
  private final BlockingQueue<StreamObserver<GetServerInfoResponse>> asked =
      new LinkedBlockingQueue<>();
  private final List<StreamObserver<GetServerInfoResponse>> cancelled =
      new CopyOnWriteArrayList<>();
  private Server server;
  private ManagedChannel channel;

  @BeforeEach
  void start() throws Exception {
    server =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .addService(
                new ClusterServiceGrpc.ClusterServiceImplBase() {
                  @Override
                  public void getServerInfo(
                      GetServerInfoRequest request, StreamObserver<GetServerInfoResponse> out) {
                    ((ServerCallStreamObserver<GetServerInfoResponse>) out)
                        .setOnCancelHandler(() -> cancelled.add(out));
                    asked.add(out);
                  }
                })
            .intercept(new CallMetricsInterceptor(meters, "public"))
            .build()
            .start();
    channel = NettyChannelBuilder.forAddress("127.0.0.1", server.getPort()).usePlaintext().build();
  }

  @AfterEach
  void stop() {
    channel.shutdownNow();
    server.shutdownNow();
  }

  @Test
  void aCallWhoseDeadlinePassedIsNoSuccessThoughItIsAnsweredLater() throws Exception {
    // On a busy machine a call may never arrive, or look as if its client gave up.
    await()
        .until(() -> {
          callUntilItsDeadline();
          return calls("DEADLINE_EXCEEDED") > 0 && !cancelled.isEmpty();
        });

    cancelled.forEach(CallMetricsInterceptorTest::answer);

    assertThat(calls("OK")).isZero();
  }

  @Test
  void aCallThatItsClientGaveUpIsCancelledAndOneThatWasAnsweredIsOk() throws Exception {
    var stub = ClusterServiceGrpc.newFutureStub(channel);
    var answered = stub.getServerInfo(GetServerInfoRequest.getDefaultInstance());
    answer(asked.take());
    assertThat(answered.get(HANG_MS, TimeUnit.MILLISECONDS)).isNotNull();
    var givenUp = stub.getServerInfo(GetServerInfoRequest.getDefaultInstance());
    assertThat(asked.take()).isNotNull();
    assertThat(givenUp.cancel(true)).isTrue();

    await().until(() -> calls("CANCELLED") == 1);
    await().until(() -> calls("OK") == 1);
  }

  private void callUntilItsDeadline() {
    assertThatThrownBy(() ->
            ClusterServiceGrpc.newBlockingStub(channel)
                .withDeadlineAfter(300, TimeUnit.MILLISECONDS)
                .getServerInfo(GetServerInfoRequest.getDefaultInstance()))
        .isInstanceOfSatisfying(
            StatusRuntimeException.class,
            e -> assertThat(e.getStatus().getCode()).isEqualTo(Status.Code.DEADLINE_EXCEEDED));
  }

  private static void answer(StreamObserver<GetServerInfoResponse> out) {
    out.onNext(GetServerInfoResponse.getDefaultInstance());
    out.onCompleted();
  }

  private long calls(String status) {
    Timer timer = meters.find("almadia.grpc.server.calls").tag("status", status).timer();
    return timer == null ? 0 : timer.count();
  }
}
