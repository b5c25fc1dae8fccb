// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.security.tls;

import dev.almadia.broker.config.BrokerConfig;
import dev.almadia.broker.config.MemoryBounds;
import io.grpc.ChannelCredentials;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ServerCredentials;
import io.grpc.netty.InternalNettyChannelCredentials;
import io.grpc.netty.InternalNettyServerCredentials;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * The credentials of a broker's gRPC ports and of its channels to other brokers. They use internal
 * types of grpc-netty, because its public API fixes one protocol and one TLS context per port. Any
 * thread.
 */
public final class GrpcSecurity {
  /** The heap that an idle connection takes. */
  private static final int CONNECTION_BYTES = 12 << 10;

  /** A few connections come from each broker. */
  private static final int PEER_CONNECTIONS_MAX = 2_048;

  private final BrokerTls tls;
  private final BooleanSupplier isEnforced;
  private final ConnectionLog publicLog;
  private final ConnectionLog internalLog;
  private final PeerChannelGuard peers;

  /** Reads the policy only once there are connections. */
  public GrpcSecurity(BrokerTls tls, Supplier<PeerPolicy> policy, MeterRegistry meters) {
    this.tls = tls;
    isEnforced = () -> policy.get().requiresTls();
    publicLog = new ConnectionLog("public", meters);
    internalLog = new ConnectionLog("internal", meters);
    peers = new PeerChannelGuard(policy, internalLog);
    if (tls.isEnabled()) {
      tls.register(meters);
    }
  }

  public BrokerTls tls() {
    return tls;
  }

  /** Credentials for the public port, which may use so many file descriptors. */
  public ServerCredentials publicPort(BrokerConfig config, int files, MemoryBounds memory) {
    BrokerConfig.Limits limits = config.limits();
    ConnectionLimits connections =
        new ConnectionLimits(
            limits.maxConnections() == 0
                ? ConnectionLimits.automatic(
                    files, config.memory().heapBytes() / 16, CONNECTION_BYTES)
                : Math.min(limits.maxConnections(), files),
            limits.maxConnectionsPerAddress(),
            tls.isEnabled());
    connections.reportTo(memory, "public");
    return InternalNettyServerCredentials.create(
        new PortSecurity(tls, connections, publicLog, null, isEnforced));
  }

  /** Credentials for the internal port. The limits for clients never keep brokers apart. */
  public ServerCredentials internalPort(int files) {
    return InternalNettyServerCredentials.create(
        new PortSecurity(
            tls,
            new ConnectionLimits(Math.min(files, PEER_CONNECTIONS_MAX), 0, tls.isEnabled()),
            internalLog,
            peers,
            () -> false));
  }

  /** Credentials for channels to the internal ports of other brokers. */
  public ChannelCredentials toBrokers() {
    return tls.isEnabled()
        ? InternalNettyChannelCredentials.create(new PeerNegotiator(tls, peers, internalLog))
        : InsecureChannelCredentials.create();
  }

  /** Closes the connections with brokers that the policy no longer allows. */
  public void recheck() {
    peers.recheck();
  }
}
