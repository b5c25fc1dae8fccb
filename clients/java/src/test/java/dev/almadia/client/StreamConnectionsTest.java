// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import static dev.almadia.client.Hang.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.v1.ConsumerServiceGrpc;
import dev.almadia.v1.SubscribeRequest;
import dev.almadia.v1.SubscribeResponse;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.grpc.Metadata;
import io.grpc.stub.StreamObserver;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

class StreamConnectionsTest {
  private final List<ManagedChannel> opened = new ArrayList<>();

  private static final class Talker extends ConsumerServiceGrpc.ConsumerServiceImplBase {
    @Override
    public void subscribe(SubscribeRequest request, StreamObserver<SubscribeResponse> out) {
      out.onNext(SubscribeResponse.getDefaultInstance());
      out.onNext(SubscribeResponse.getDefaultInstance());
    }
  }

  private ManagedChannel open(String address) {
    opened.add(ManagedChannelBuilder.forTarget(address).usePlaintext().build());
    return opened.get(opened.size() - 1);
  }

  /** gRPC never reports the end of such a call. */
  @Test
  void aCancelledCallWithUnreadMessagesFreesItsPlaceOnABrokenConnection() throws Exception {
    var method = ConsumerServiceGrpc.getSubscribeMethod();
    var hasMessage = new AtomicBoolean();
    try (var server = new ScriptedServer(new Talker())) {
      String address = server.address().toString();
      var pool = new StreamConnections(address, () -> open(address), () -> 1);
      var call = pool.newCall(method, CallOptions.DEFAULT);
      call.start(
          new ClientCall.Listener<>() {
            @Override
            public void onMessage(SubscribeResponse message) {
              hasMessage.set(true);
            }
          },
          new Metadata());
      call.sendMessage(SubscribeRequest.getDefaultInstance());
      call.halfClose();
      call.request(1);
      await().untilTrue(hasMessage);
      server.stop();
      await().until(() -> opened.get(0).getState(false) != ConnectivityState.READY);

      call.cancel("enough", null);
      var unused = pool.newCall(method, CallOptions.DEFAULT);

      assertThat(opened).hasSize(1);
    } finally {
      opened.forEach(ManagedChannel::shutdownNow);
    }
  }
}
