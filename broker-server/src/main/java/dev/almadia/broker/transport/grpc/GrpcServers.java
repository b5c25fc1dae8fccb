// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.grpc;

import dev.almadia.broker.config.Endpoint;
import dev.almadia.broker.config.Setting;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.StartupException;
import dev.almadia.broker.metadata.core.topics.TopicConfigs;
import dev.almadia.broker.metrics.Metric;
import dev.almadia.broker.security.auth.Authenticator;
import dev.almadia.broker.security.tls.BrokerTls;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.ProducerServiceGrpc;
import dev.almadia.v1.TransactionServiceGrpc;
import io.grpc.Server;
import io.grpc.ServerCredentials;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.grpc.netty.NettyServerBuilder;
import io.micrometer.core.instrument.MeterRegistry;
import io.netty.channel.ChannelOption;
import java.io.IOException;
import java.net.BindException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * Opens the public and the internal gRPC port. Handlers run on the event loops and never block,
 * because switching to a pool costs three times the work of a small call. Every limit that gRPC
 * leaves unbounded by default is set.
 */
public final class GrpcServers {
  /** Largest message without records on the public port. */
  public static final int PUBLIC_MESSAGE_BYTES_MAX = (4 << 20) + (64 << 10);

  /** Largest message with records: the largest batch, grown by compression, and its wrapping. */
  public static final int RECORDS_MESSAGE_BYTES_MAX =
      (int) TopicConfigs.MAX_BATCH_BYTES_MAX + (256 << 10);

  /** Up to this a message is read, so that its refusal can say what is wrong. */
  public static final int PUBLIC_READ_BYTES_MAX = 16 << 20;

  /**
   * The most that a response is filled with. It leaves room below the 4 MiB that gRPC's clients
   * accept by default.
   */
  public static final int SEND_BYTES_MAX = 3_670_016;

  /** Largest message on the internal port: a frame with one entry of any size, or many small. */
  public static final int INTERNAL_MESSAGE_BYTES_MAX = 16 << 20;

  private static final String INTERNAL = "internal";
  private static final String PUBLIC = "public";
  private static final String HTTP = "http";
  private static final String KAFKA = "kafka";

  /** A forwarded call lists the groups of its caller's JWT. Their prefixes can double its size. */
  private static final int PEER_METADATA_BYTES_MAX = 4 * Authenticator.TOKEN_CHARS_MAX;

  private static final int CLIENT_WINDOW_BYTES = 1 << 20;
  private static final int PEER_WINDOW_BYTES = 4 << 20;
  private static final int BACKLOG = 1024;

  /** Half of the advised interval, because pings that are sent on time can arrive early. */
  private static final long CLIENT_PING_SECONDS = 5;

  private static final long PEER_PING_MILLIS = 400;

  /** The server's side pings, because a channel of this gRPC does not ping below 10 s. */
  private static final long PEER_KEEPALIVE_SECONDS = 1;

  /** Longer than any pause that a busy machine makes; a dead leader is noticed by Raft before. */
  private static final long PEER_KEEPALIVE_TIMEOUT_SECONDS = 4;

  private static final long SERVER_PING_SECONDS = 60;
  private static final long SERVER_PING_TIMEOUT_SECONDS = 10;
  private static final long IDLE_MINUTES = 30;

  /**
   * Each call whose deadline passes is a reset: 2,000 calls a second with short deadlines must not
   * lose their connection when a partition has no leader for a moment. An attack sends far more.
   */
  private static final int RESETS_MAX = 20_000;

  private static final int RESETS_WINDOW_SECONDS = 10;

  /** One connection between brokers carries the forwarded calls of all clients. */
  private static final int PEER_CALLS_MAX = 100_000;

  /** Each forwarded call may be cancelled. */
  private static final int PEER_RESETS_MAX = PEER_CALLS_MAX;

  /**
   * A broker's channel disconnects itself after 30 idle minutes, so this never races with its
   * calls.
   */
  private static final long PEER_IDLE_MINUTES = 60;

  /** What the public port serves. The services of the API are behind the gate already. */
  public record PublicServices(
      List<ServerServiceDefinition> api, HealthService health, MemoryGate gate) {}

  private final MeterRegistry meters;
  private final Function<String, Decision<Ok>> admission;
  private final int callsPerConnectionMax;

  /**
   * Prepares the servers of a broker.
   *
   * @param admission checks whether a method of the public API may be called now
   * @param callsPerConnectionMax calls at once on one connection of a client
   */
  public GrpcServers(
      MeterRegistry meters, Function<String, Decision<Ok>> admission, int callsPerConnectionMax) {
    this.meters = meters;
    this.admission = admission;
    this.callsPerConnectionMax = callsPerConnectionMax;
  }

  /**
   * Opens the public port.
   *
   * @throws StartupException naming port and setting if it is in use
   */
  public Server startPublic(
      Endpoint endpoint, PublicServices services, ServerCredentials credentials, GrpcLoops loops)
      throws StartupException {
    NettyServerBuilder builder =
        loops
            .serve(builder(endpoint, credentials))
            .flowControlWindow(CLIENT_WINDOW_BYTES)
            .maxInboundMessageSize(PUBLIC_READ_BYTES_MAX)
            .maxConcurrentCallsPerConnection(callsPerConnectionMax)
            .maxConnectionIdle(IDLE_MINUTES, TimeUnit.MINUTES)
            .permitKeepAliveTime(CLIENT_PING_SECONDS, TimeUnit.SECONDS)
            .keepAliveTime(SERVER_PING_SECONDS, TimeUnit.SECONDS)
            .keepAliveTimeout(SERVER_PING_TIMEOUT_SECONDS, TimeUnit.SECONDS)
            .maxRstFramesPerWindow(RESETS_MAX, RESETS_WINDOW_SECONDS)
            .addTransportFilter(new QuotaGate.Connections())
            .addService(
                ServerInterceptors.intercept(services.health().definition(), services.gate()))
            .fallbackHandlerRegistry(new UnknownMethods());

    builder.intercept(new HeaderLimit());
    interceptors(false).forEach(builder::intercept);
    PartialMessages partial = new PartialMessages(services.gate().memory(), System::nanoTime);
    builder.addStreamTracerFactory(partial).intercept(partial);
    services.api().forEach(service -> builder.addService(limited(service)));
    return start(builder, endpoint, Setting.LISTEN);
  }

  /**
   * Opens the port for brokers.
   *
   * @throws StartupException naming port and setting if it is in use
   */
  public Server startInternal(
      Endpoint endpoint,
      List<ServerServiceDefinition> services,
      ServerCredentials credentials,
      GrpcLoops loops)
      throws StartupException {
    NettyServerBuilder builder =
        loops
            .serve(builder(endpoint, credentials))
            .flowControlWindow(PEER_WINDOW_BYTES)
            .maxInboundMetadataSize(PEER_METADATA_BYTES_MAX)
            .maxInboundMessageSize(INTERNAL_MESSAGE_BYTES_MAX)
            .maxConcurrentCallsPerConnection(PEER_CALLS_MAX)
            .maxConnectionIdle(PEER_IDLE_MINUTES, TimeUnit.MINUTES)
            .maxRstFramesPerWindow(PEER_RESETS_MAX, RESETS_WINDOW_SECONDS)
            .permitKeepAliveTime(PEER_PING_MILLIS, TimeUnit.MILLISECONDS)
            .keepAliveTime(PEER_KEEPALIVE_SECONDS, TimeUnit.SECONDS)
            .keepAliveTimeout(PEER_KEEPALIVE_TIMEOUT_SECONDS, TimeUnit.SECONDS);
    services.forEach(service -> builder.addService(forBrokers(service)));
    return start(builder, endpoint, Setting.INTERNAL_LISTEN);
  }

  /** Whether the requests of this service or method may carry records. */
  public static boolean takesRecords(String name) {
    return name.startsWith(ProducerServiceGrpc.SERVICE_NAME)
        || name.startsWith(TransactionServiceGrpc.SERVICE_NAME);
  }

  private static ServerServiceDefinition limited(ServerServiceDefinition service) {
    boolean takesRecords = takesRecords(service.getServiceDescriptor().getName());
    return LateParsing.of(
        service, takesRecords ? RECORDS_MESSAGE_BYTES_MAX : PUBLIC_MESSAGE_BYTES_MAX);
  }

  /** Wraps a service with the interceptors and checksums of the internal port. */
  public ServerServiceDefinition forBrokers(ServerServiceDefinition service) {
    return ChecksumService.around(
        ServerInterceptors.intercept(service, interceptors(true)),
        Metric.DAMAGED_MESSAGES.counter(meters)::increment);
  }

  /** Wraps a service for the HTTP port, with the same interceptors as on the public port. */
  public ServerServiceDefinition forHttp(ServerServiceDefinition service) {
    return ServerInterceptors.intercept(limited(service), interceptors(false, HTTP));
  }

  /** Wraps a service for the calls that the Kafka port makes for its clients. */
  public ServerServiceDefinition forKafka(ServerServiceDefinition service) {
    return ServerInterceptors.intercept(service, interceptors(false, KAFKA));
  }

  /** The interceptors of a gRPC port; the last one is the outermost. */
  public List<ServerInterceptor> interceptors(boolean internal) {
    return interceptors(internal, internal ? INTERNAL : PUBLIC);
  }

  private List<ServerInterceptor> interceptors(boolean internal, String port) {
    return List.of(
        new CallContext.Interceptor(internal),
        new ErrorInterceptor(internal ? admission : this::admitClient),
        new CallMetricsInterceptor(meters, port));
  }

  /** Counts the calls that a full disk refuses before they reach the producer service. */
  private Decision<Ok> admitClient(String method) {
    Decision<Ok> admitted = admission.apply(method);
    if (admitted.isRefused() && admitted.error().reason() == ErrorReason.ERROR_REASON_DISK_FULL) {
      Metric.PRODUCE_REFUSALS.counter(meters, Statuses.nameOf(admitted.error())).increment();
    }
    return admitted;
  }

  private static NettyServerBuilder builder(Endpoint endpoint, ServerCredentials credentials) {
    return NettyServerBuilder.forAddress(endpoint.toSocketAddress(), credentials)
        .directExecutor()
        .permitKeepAliveWithoutCalls(true)
        .handshakeTimeout(BrokerTls.HANDSHAKE_SECONDS, TimeUnit.SECONDS)
        .maxInboundMetadataSize(Authenticator.HEADER_BYTES_MAX)
        .withOption(ChannelOption.SO_BACKLOG, BACKLOG)
        .withChildOption(ChannelOption.TCP_NODELAY, true);
  }

  private static Server start(NettyServerBuilder builder, Endpoint endpoint, Setting setting)
      throws StartupException {
    Server server = builder.build();
    try {
      return server.start();
    } catch (IOException e) {
      throw cannotListen(endpoint, setting, e);
    }
  }

  /** One line that names port and setting. */
  public static StartupException cannotListen(Endpoint endpoint, Setting setting, Throwable e) {
    List<String> causes = new ArrayList<>();
    boolean inUse = false;
    boolean notHere = false;
    for (Throwable cause = e; cause != null; cause = cause.getCause()) {
      String text = String.valueOf(cause.getMessage());
      inUse |= cause instanceof BindException && text.contains("in use");
      inUse |= text.contains("Address already in use");
      notHere |= text.contains("assign requested address");
      causes.add(text);
    }
    String why = causes.get(causes.size() - 1);
    if (inUse) {
      why = "port " + endpoint.port() + " is in use by another process; end it or set another port";
    } else if (notHere) {
      why = "this machine has no such address; set one that it has, or 0.0.0.0 and advertise";
    }
    return new StartupException(
        "cannot listen on " + endpoint + " (setting " + setting.key() + "): " + why, e);
  }
}
