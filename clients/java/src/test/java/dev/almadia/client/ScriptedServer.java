// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import static dev.almadia.client.Hang.HANG_SECONDS;

import com.google.protobuf.Any;
import com.google.rpc.ErrorInfo;
import dev.almadia.v1.ClusterServiceGrpc;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.GetServerInfoRequest;
import dev.almadia.v1.GetServerInfoResponse;
import io.grpc.Attributes;
import io.grpc.BindableService;
import io.grpc.Server;
import io.grpc.ServerTransportFilter;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.protobuf.StatusProto;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/** A real gRPC server on loopback whose services a test wrote. */
final class ScriptedServer implements AutoCloseable {
  /** What a server says of itself if the test has no words for it. */
  private static final BindableService SOME_BROKER = identity("some cluster");

  /** Calls at once on a connection; gRPC holds back the others in the client. */
  static final int CALLS_PER_CONNECTION = 100;

  private final Server server;
  private final int port;
  private final Socket portHolder = new Socket();
  private final AtomicInteger connections = new AtomicInteger();

  ScriptedServer(BindableService... services) throws IOException {
    this(CALLS_PER_CONNECTION, services);
  }

  ScriptedServer(int callsPerConnection, BindableService... services) throws IOException {
    // The holder binds first, because a stopped server's socket can still listen for a moment.
    portHolder.setReuseAddress(true);
    portHolder.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
    NettyServerBuilder builder =
        NettyServerBuilder.forAddress(portHolder.getLocalSocketAddress())
            .permitKeepAliveTime(1, TimeUnit.SECONDS)
            .maxConcurrentCallsPerConnection(callsPerConnection)
            .permitKeepAliveWithoutCalls(true)
            .addTransportFilter(
                new ServerTransportFilter() {
                  @Override
                  public Attributes transportReady(Attributes attributes) {
                    connections.incrementAndGet();
                    return attributes;
                  }
                });
    boolean hasIdentity = false;
    for (BindableService service : services) {
      builder.addService(service);
      hasIdentity |= service instanceof ClusterServiceGrpc.ClusterServiceImplBase;
    }
    if (!hasIdentity) {
      builder.addService(SOME_BROKER);
    }
    server = builder.build().start();
    port = server.getPort();
  }

  /** An address that refuses connections. */
  static ScriptedServer stopped() throws IOException {
    ScriptedServer made = new ScriptedServer();
    made.stop();
    return made;
  }

  /** Says of which cluster it is. */
  static BindableService identity(String clusterId) {
    return new ClusterServiceGrpc.ClusterServiceImplBase() {
      @Override
      public void getServerInfo(
          GetServerInfoRequest request, StreamObserver<GetServerInfoResponse> out) {
        out.onNext(GetServerInfoResponse.newBuilder().setClusterId(clusterId).build());
        out.onCompleted();
      }
    };
  }

  HostAndPort address() {
    return new HostAndPort("127.0.0.1", port);
  }

  /** Number of connections that came. */
  int connectionCount() {
    return connections.get();
  }

  /** An error whose metadata names no retry class and no outcome, unless the data does. */
  static StatusRuntimeException error(
      ErrorReason reason, String message, Map<String, String> data) {
    return error(Reasons.info(reason).getGrpcCode(), Reasons.name(reason), message, data);
  }

  /** An error of any broker. */
  static StatusRuntimeException error(
      int code, String reason, String message, Map<String, String> data) {
    com.google.rpc.Status status =
        com.google.rpc.Status.newBuilder()
            .setCode(code)
            .setMessage(message)
            .addDetails(
                Any.pack(
                    ErrorInfo.newBuilder()
                        .setDomain("almadia.dev")
                        .setReason(reason)
                        .putAllMetadata(data)
                        .build()))
            .build();
    return StatusProto.toStatusRuntimeException(status);
  }

  @Override
  public void close() {
    shutDown();
    try {
      portHolder.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Breaks all connections. The port stays bound, so that no other test's server answers there. */
  void stop() throws IOException {
    shutDown();
  }

  private void shutDown() {
    server.shutdownNow();
    try {
      server.awaitTermination(HANG_SECONDS, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
