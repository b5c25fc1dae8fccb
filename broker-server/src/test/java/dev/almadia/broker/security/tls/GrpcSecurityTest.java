// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.security.tls;

import static dev.almadia.broker.Waits.HANG_MS;
import static dev.almadia.broker.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.config.BrokerConfig;
import dev.almadia.broker.config.ConfigException;
import dev.almadia.broker.config.ConfigLoader;
import dev.almadia.broker.config.MemoryBounds;
import dev.almadia.broker.config.SecurityConfig;
import dev.almadia.broker.server.FreePorts;
import dev.almadia.net.BulkTransfer;
import io.grpc.Attributes;
import io.grpc.ChannelCredentials;
import io.grpc.ConnectivityState;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.InsecureServerCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.ServerCredentials;
import io.grpc.ServerTransportFilter;
import io.grpc.StatusRuntimeException;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.netty.NettySslContextServerCredentials;
import io.grpc.protobuf.services.HealthStatusManager;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.FixedLengthFrameDecoder;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2FrameTypes;
import io.netty.handler.ssl.SslProvider;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLSession;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Real connections to the gRPC ports. It also pins the internal types of grpc-netty that they use.
 */
@Tag("integration")
class GrpcSecurityTest {
  private static final BrokerNames NAMES = new BrokerNames(SecurityConfig.NONE.brokerNames());
  private static final ChannelCredentials PLAIN = InsecureChannelCredentials.create();

  @TempDir Path folder;
  private TestCertificates ca;
  private final List<Runnable> closers = new ArrayList<>();

  /** The peer of each connection that reached gRPC. */
  private final List<String> accepted = new CopyOnWriteArrayList<>();

  private volatile PeerPolicy policy = new PeerPolicy(false, NAMES, Set.of(), false);

  @BeforeEach
  void createCa() {
    ca = new TestCertificates(folder);
  }

  @AfterEach
  void close() {
    closers.forEach(Runnable::run);
  }

  private static BrokerConfig config(String key, Object value) throws ConfigException {
    return ConfigLoader.load(
        null,
        Map.of(
            "broker-id",
            "1",
            "data",
            "data",
            "initial-brokers",
            "1=127.0.0.1:9401",
            key,
            value.toString()));
  }

  private GrpcSecurity security(Path certs) throws Exception {
    return new GrpcSecurity(
        BrokerTls.open(config("certs", certs)), () -> policy, new SimpleMeterRegistry());
  }

  private Server serve(ServerCredentials credentials) throws IOException {
    return serve(credentials, 0, HANG_MS);
  }

  private Server serve(ServerCredentials credentials, int port, long handshakeMs)
      throws IOException {
    ServerTransportFilter recorder =
        new ServerTransportFilter() {
          @Override
          public Attributes transportReady(Attributes attributes) {
            SSLSession session = attributes.get(Grpc.TRANSPORT_ATTR_SSL_SESSION);
            accepted.add(
                session == null ? "plain" : CertificateNames.callerOf(session).value().principal());
            return attributes;
          }
        };
    Server server =
        NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", port), credentials)
            .handshakeTimeout(handshakeMs, TimeUnit.MILLISECONDS)
            .addTransportFilter(recorder)
            .addService(new HealthStatusManager().getHealthService())
            .build()
            .start();
    closers.add(server::shutdownNow);
    return server;
  }

  private Server serveAs(TestCertificates.Request request) throws Exception {
    return serve(
        NettySslContextServerCredentials.create(
            TlsContexts.of(CertificateFiles.read(request.write()), SslProvider.JDK).publicPort()));
  }

  private ManagedChannel connect(Server server, ChannelCredentials credentials) {
    ManagedChannel channel =
        NettyChannelBuilder.forAddress("127.0.0.1", server.getPort(), credentials)
            .disableRetry()
            .build();
    closers.add(channel::shutdownNow);
    return channel;
  }

  /** OK, or the reason of the failure. */
  private static String call(ManagedChannel channel) {
    try {
      var unused =
          HealthGrpc.newBlockingStub(channel).check(HealthCheckRequest.getDefaultInstance());
      return "OK";
    } catch (StatusRuntimeException e) {
      return HandshakeCheck.reasonOf(e);
    }
  }

  private static void awaitClosed(ManagedChannel channel) {
    await().until(() -> channel.getState(false) != ConnectivityState.READY);
  }

  @Test
  void thePublicPortTakesAllKindsUpToItsLimit() throws Exception {
    Server server =
        serve(
            security(ca.requestBroker(1).write())
                .publicPort(config("max-client-connections", 3), 1000, MemoryBounds.detached()));
    for (ChannelCredentials client : List.of(PLAIN, ca.anonymous(), ca.client("billing"))) {
      assertThat(call(connect(server, client))).isEqualTo("OK");
    }
    assertThat(call(connect(server, PLAIN))).isNotEqualTo("OK");
    assertThat(accepted).containsExactly("plain", "", "spiffe://almadia/client/billing");
  }

  @Test
  void theInternalPortAnnouncesLargeFrames() throws Exception {
    Server server = serve(security(ca.requestBroker(1).write()).internalPort(1000));
    try (Socket socket = new Socket("127.0.0.1", server.getPort())) {
      socket.setSoTimeout(HANG_MS);
      socket
          .getOutputStream()
          .write("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
      DataInputStream frames = new DataInputStream(socket.getInputStream());
      int oneSetting = Http2CodecUtil.SETTING_ENTRY_LENGTH << 8 | Http2FrameTypes.SETTINGS;
      for (int head = frames.readInt(); head != oneSetting; head = frames.readInt()) {
        frames.skipNBytes(5 + (head >>> 8));
      }
      frames.skipNBytes(5);
      assertThat(frames.readChar()).isEqualTo(Http2CodecUtil.SETTINGS_MAX_FRAME_SIZE);
      assertThat(frames.readInt()).isEqualTo(BulkTransfer.PIECE_BYTES);
    }
  }

  @Test
  void framesThatAreStillInUseSurviveLaterReadsOfAnySize() {
    Random random = new Random(1);
    byte[] sent = new byte[2_000_000];
    random.nextBytes(sent);
    FixedLengthFrameDecoder decoder = new FixedLengthFrameDecoder(20_000);
    decoder.setCumulator(BulkTransfer::cumulate);
    EmbeddedChannel channel = new EmbeddedChannel(decoder);
    List<ByteBuf> reads = new ArrayList<>();
    for (int at = 0, bytes; at < sent.length; at += bytes) {
      bytes = Math.min(sent.length - at, 1 + random.nextInt(random.nextBoolean() ? 100 : 30_000));
      reads.add(Unpooled.buffer(2 * bytes).writeBytes(sent, at, bytes));
    }
    channel.writeInbound(reads.toArray());

    ByteBuf received = Unpooled.buffer();
    channel.inboundMessages().forEach(frame -> received.writeBytes((ByteBuf) frame));
    channel.finishAndReleaseAll();
    assertThat(ByteBufUtil.getBytes(received)).isEqualTo(sent);
    assertThat(reads).allMatch(read -> read.refCnt() == 0);
  }

  @Test
  void theInternalPortTakesOnlyBrokersOnceEnforced() throws Exception {
    GrpcSecurity security = security(ca.requestBroker(1).write());
    Server server = serve(security.internalPort(1000));
    TestCertificates.Request stolenKey = ca.requestBroker(3);
    Path stolen = stolenKey.write();
    List<ManagedChannel> open =
        List.of(connect(server, PLAIN), connect(server, ca.credentials(stolen)));
    open.forEach(channel -> assertThat(call(channel)).isEqualTo("OK"));
    accepted.clear();

    policy = new PeerPolicy(true, NAMES, Set.of(TestCertificates.fingerprint(stolen)), false);
    security.recheck();

    open.forEach(GrpcSecurityTest::awaitClosed);
    for (ChannelCredentials stranger :
        List.of(
            PLAIN,
            ca.anonymous(),
            ca.client("admin"),
            ca.credentials(stolen),
            ca.credentials(stolenKey.write()),
            ca.credentials(ca.requestBroker(2).days(-5, -1).write()),
            ca.credentials(ca.requestBroker(2).days(1, 5).write()),
            ca.credentials(new TestCertificates(folder).requestBroker(2).write()))) {
      assertThat(call(connect(server, stranger))).isNotEqualTo("OK");
    }
    assertThat(call(connect(server, ca.broker(2)))).isEqualTo("OK");
    assertThat(accepted).containsExactly("spiffe://almadia/broker/2");
  }

  @Test
  void aBrokerSaysWhyItRefusesAServer() throws Exception {
    ChannelCredentials broker = security(ca.requestBroker(1).write()).toBrokers();
    assertThat(call(connect(serveAs(ca.requestBroker(2).days(-5, -1)), broker)))
        .contains("has expired");
    assertThat(call(connect(serveAs(ca.requestBroker(2).days(1, 5)), broker)))
        .contains("not valid yet", "clock says");
    assertThat(call(connect(serveAs(ca.requestBroker(2).hosts("other.test")), broker)))
        .contains("matching IP address 127.0.0.1");
    assertThat(call(connect(serveAs(ca.requestClient("admin")), broker)))
        .contains("is not a broker");
    assertThat(call(connect(serveAs(new TestCertificates(folder).requestBroker(2)), broker)))
        .contains("no CA in ca.crt");
    policy = new PeerPolicy(true, NAMES, Set.of(), true);
    assertThat(call(connect(serve(InsecureServerCredentials.create()), broker)))
        .contains("does not speak TLS");
    assertThat(accepted).isEmpty();
  }

  @Test
  void aChannelTurnsToTlsWhenItsPeerRestartsWithCertificates() throws Exception {
    Path certs = ca.requestBroker(1).write();
    GrpcSecurity security = security(certs);
    int port = FreePorts.choose(1).get(0);
    Server before = serve(InsecureServerCredentials.create(), port, HANG_MS);
    ManagedChannel channel = connect(before, security.toBrokers());
    assertThat(call(channel)).isEqualTo("OK");

    before.shutdown().awaitTermination();
    serve(security.internalPort(1000), port, HANG_MS);
    assertThat(call(channel)).isEqualTo("OK");
    assertThat(accepted).containsExactly("plain", "spiffe://almadia/broker/1");

    policy = new PeerPolicy(true, NAMES, Set.of(TestCertificates.fingerprint(certs)), true);
    security.recheck();
    awaitClosed(channel);
    assertThat(call(channel)).contains("the cluster refuses the certificate");
  }

  @Test
  void removingACaEndsOnlyTheConnectionsThatItSigned() throws Exception {
    TestCertificates old = new TestCertificates(folder);
    Path certs = ca.requestBroker(1).write();
    GrpcSecurity security = security(certs);
    Server server = serve(security.internalPort(1000));
    Files.writeString(certs.resolve("ca.crt"), old.root() + ca.root());
    security.tls().reload();
    ManagedChannel ofOld = connect(server, ca.credentials(old.requestBroker(2).write()));
    ManagedChannel ofNew = connect(server, ca.broker(3));
    assertThat(List.of(call(ofOld), call(ofNew))).containsOnly("OK");

    Files.writeString(certs.resolve("ca.crt"), ca.root());
    security.tls().reload();
    security.tls().reload();

    awaitClosed(ofOld);
    assertThat(call(ofOld)).isNotEqualTo("OK");
    assertThat(call(ofNew)).isEqualTo("OK");
    assertThat(accepted).hasSize(2);
  }

  @Test
  void silentAndUnfinishedHandshakesAreClosed() throws Exception {
    Server server = serve(security(ca.requestBroker(1).write()).internalPort(1000), 0, 200);
    try (Socket silent = new Socket("127.0.0.1", server.getPort());
        Socket slow = new Socket("127.0.0.1", server.getPort())) {
      slow.getOutputStream().write(new byte[] {0x16, 3, 1, 2, 0, 1});
      for (Socket socket : List.of(silent, slow)) {
        socket.setSoTimeout(HANG_MS);
        socket.getInputStream().transferTo(OutputStream.nullOutputStream());
      }
    }
    assertThat(accepted).isEmpty();
  }
}
