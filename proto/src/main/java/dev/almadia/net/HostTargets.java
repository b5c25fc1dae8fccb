// SPDX-License-Identifier: Apache-2.0
package dev.almadia.net;

import io.grpc.EquivalentAddressGroup;
import io.grpc.NameResolver;
import io.grpc.NameResolverProvider;
import io.grpc.NameResolverRegistry;
import io.grpc.Status;
import io.grpc.StatusOr;
import io.grpc.SynchronizationContext;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Executor;

/**
 * Targets of gRPC channels for any host name that the system can resolve. gRPC refuses names with
 * an underscore, because java.net.URI does; Docker Compose makes such names ({@code
 * shop_broker_1}). They get a resolver of their own; all other names stay with gRPC's.
 */
public final class HostTargets {
  private static final String SCHEME = "almadia-host";

  static {
    NameResolverRegistry.getDefaultRegistry().register(new Provider());
  }

  private HostTargets() {}

  /** For {@code ManagedChannelBuilder.forTarget}. */
  public static String of(String host, int port) {
    try {
      return new URI(null, null, host, port, null, null, null).getAuthority();
    } catch (URISyntaxException e) {
      return targetOfOurs(host, port);
    }
  }

  private static String targetOfOurs(String host, int port) {
    try {
      return new URI(SCHEME, "", "/" + host + ":" + port, null).toASCIIString();
    } catch (URISyntaxException e) {
      throw new IllegalArgumentException(host + " is no host name", e);
    }
  }

  private static final class Provider extends NameResolverProvider {
    @Override
    public NameResolver newNameResolver(URI target, NameResolver.Args args) {
      if (!SCHEME.equals(target.getScheme())) {
        return null;
      }
      String name = target.getPath().substring(1);
      int colon = name.lastIndexOf(':');
      return new Resolver(
          name.substring(0, colon), Integer.parseInt(name.substring(colon + 1)), args);
    }

    @Override
    public String getDefaultScheme() {
      return SCHEME;
    }

    @Override
    protected boolean isAvailable() {
      return true;
    }

    /** Below that of DNS, which so stays what targets without a scheme go to. */
    @Override
    protected int priority() {
      return 0;
    }
  }

  /** The channel's synchronization context only, but {@link #resolve}. */
  private static final class Resolver extends NameResolver {
    private final String host;
    private final int port;
    private final Executor executor;
    private final SynchronizationContext context;
    private Listener2 listener;
    private boolean resolving;
    private boolean ended;

    Resolver(String host, int port, Args args) {
      this.host = host;
      this.port = port;
      this.executor = Objects.requireNonNull(args.getOffloadExecutor());
      this.context = args.getSynchronizationContext();
    }

    @Override
    public String getServiceAuthority() {
      return host + ":" + port;
    }

    @Override
    public void start(Listener2 heard) {
      listener = heard;
      refresh();
    }

    @Override
    public void refresh() {
      if (!resolving && !ended) {
        resolving = true;
        executor.execute(this::resolve);
      }
    }

    /** May block for seconds. */
    private void resolve() {
      StatusOr<List<EquivalentAddressGroup>> found;
      try {
        List<EquivalentAddressGroup> addresses = new ArrayList<>();
        for (InetAddress address : InetAddress.getAllByName(host)) {
          addresses.add(new EquivalentAddressGroup(new InetSocketAddress(address, port)));
        }
        found = StatusOr.fromValue(addresses);
      } catch (UnknownHostException e) {
        found =
            StatusOr.fromStatus(
                Status.UNAVAILABLE.withDescription("Unable to resolve host " + host).withCause(e));
      }
      ResolutionResult result = ResolutionResult.newBuilder().setAddressesOrError(found).build();
      context.execute(() -> {
        resolving = false;
        if (!ended) {
          Status unused = listener.onResult2(result);
        }
      });
    }

    @Override
    public void shutdown() {
      ended = true;
    }
  }
}
