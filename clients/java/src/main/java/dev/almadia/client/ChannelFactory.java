// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import dev.almadia.net.BulkCredentials;
import dev.almadia.net.HostTargets;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ChannelCredentials;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.NettySslContextChannelCredentials;
import io.netty.channel.ChannelOption;
import io.netty.handler.ssl.SslContext;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Opens the channels of one client, with its TLS files and token. Thread-safe. */
final class ChannelFactory {
  /** Room for one stored batch of 10 MiB and its frame, and for the largest listing. */
  private static final int INBOUND_BYTES_MAX = 16 << 20;

  private static final Duration RELOAD_INTERVAL = Duration.ofSeconds(1);

  private final ClientOptions options;
  private final @Nullable ReloadedFiles<SslContext> tls;
  private final @Nullable BearerCredentials bearer;
  private final SecurityFailures failures;
  private final VersionCheck versions = new VersionCheck();

  /**
   * Loads the TLS files.
   *
   * @throws IllegalArgumentException if they are unusable, or the token would be sent unencrypted
   */
  ChannelFactory(ClientOptions options) {
    TlsFiles files = options.tlsFiles();
    this.options = options;
    this.tls =
        files == null
            ? null
            : new ReloadedFiles<>(files.paths(), RELOAD_INTERVAL, files::loadForGrpc);
    this.bearer =
        options
            .token()
            .map(source -> new BearerCredentials(source, options.timeout()))
            .orElse(null);
    this.failures = new SecurityFailures(options.servers(), files == null ? null : files.ca());
    options.servers().forEach(this::checkTokenIsSafe);
  }

  /**
   * Creates a channel, which connects on first use.
   *
   * @throws IllegalArgumentException if the token would be sent unencrypted
   */
  ManagedChannel open(HostAndPort address) {
    checkTokenIsSafe(address);
    return tls == null
        ? builder(address, InsecureChannelCredentials.create()).build()
        : new RenewingChannel(
            tls::get,
            context -> builder(address, NettySslContextChannelCredentials.create(context)).build());
  }

  private void checkTokenIsSafe(HostAndPort address) {
    if (bearer != null && tls == null && !address.isLoopback()) {
      throw new IllegalArgumentException(
          "a token is not sent to " + address + " without TLS; add the cluster's CA file");
    }
  }

  private NettyChannelBuilder builder(HostAndPort address, ChannelCredentials credentials) {
    NettyChannelBuilder builder =
        NettyChannelBuilder.forTarget(
                HostTargets.of(address.host(), address.port()), BulkCredentials.around(credentials))
            .userAgent(userAgent(options.name()))
            .withOption(
                ChannelOption.CONNECT_TIMEOUT_MILLIS, (int) options.connectTimeout().toMillis())
            .keepAliveTime(options.pingInterval().toMillis(), TimeUnit.MILLISECONDS)
            .keepAliveTimeout(options.pingTimeout().toMillis(), TimeUnit.MILLISECONDS)
            .maxInboundMessageSize(INBOUND_BYTES_MAX)
            .intercept(versions.interceptor(address));
    // The interceptor that is added last runs first.
    return tls == null && bearer == null ? builder : builder.intercept(security(address));
  }

  /** Brokers record the name as the requester of operations. */
  private static String userAgent(String name) {
    return "almadia-java (" + name.replaceAll("[^\\x21-\\x7e]", "_") + ")";
  }

  private ClientInterceptor security(HostAndPort address) {
    return new ClientInterceptor() {
      @Override
      public <Q, R> ClientCall<Q, R> interceptCall(
          MethodDescriptor<Q, R> method, CallOptions call, Channel next) {
        return new SimpleForwardingClientCall<>(
            next.newCall(method, bearer == null ? call : call.withCallCredentials(bearer))) {
          @Override
          public void start(Listener<R> listener, Metadata headers) {
            super.start(failures.watch(address, listener), headers);
          }
        };
      }
    };
  }
}
