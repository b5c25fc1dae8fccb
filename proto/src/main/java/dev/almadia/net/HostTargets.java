// SPDX-License-Identifier: Apache-2.0
package dev.almadia.net;

import io.grpc.EquivalentAddressGroup;
import io.grpc.LoadBalancerRegistry;
import io.grpc.NameResolver;
import io.grpc.NameResolverProvider;
import io.grpc.NameResolverRegistry;
import io.grpc.ProxiedSocketAddress;
import io.grpc.ProxyDetector;
import io.grpc.Status;
import io.grpc.StatusOr;
import io.grpc.SynchronizationContext;
import io.grpc.internal.PickFirstLoadBalancerProvider;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Executor;

/**
 * Targets of gRPC channels, with a resolver of their own. gRPC's resolver refuses names with an
 * underscore, which Docker Compose makes ({@code shop_broker_1}). gRPC also finds its resolver and
 * its balancer through service files, and an application that is merged into one jar often keeps
 * only one file of each name.
 */
public final class HostTargets {
  private static final String SCHEME = "almadia-host";

  static {
    NameResolverRegistry.getDefaultRegistry().register(new Provider());
    LoadBalancerRegistry balancers = LoadBalancerRegistry.getDefaultRegistry();
    if (balancers.getProvider("pick_first") == null) {
      balancers.register(new PickFirstLoadBalancerProvider());
    }
  }

  private HostTargets() {}

  /**
   * For {@code ManagedChannelBuilder.forTarget}.
   *
   * @param host a name or an address; an IPv6 address without brackets
   */
  public static String of(String host, int port) {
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

  /** The channel's synchronization context only, but {@link #resolve} and what it calls. */
  private static final class Resolver extends NameResolver {
    private final String host;
    private final int port;
    private final ProxyDetector proxies;
    private final Executor executor;
    private final SynchronizationContext context;
    private Listener2 listener;
    private boolean resolving;
    private boolean ended;

    Resolver(String host, int port, Args args) {
      this.host = host;
      this.port = port;
      this.proxies = args.getProxyDetector();
      this.executor = Objects.requireNonNull(args.getOffloadExecutor());
      this.context = args.getSynchronizationContext();
    }

    @Override
    public String getServiceAuthority() {
      return (host.contains(":") ? "[" + host + "]" : host) + ":" + port;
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
        found = StatusOr.fromValue(addresses());
      } catch (IOException e) {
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

    /** A proxy resolves the name itself. Java caches the results of all other lookups. */
    private List<EquivalentAddressGroup> addresses() throws IOException {
      ProxiedSocketAddress proxy =
          fitsUri() ? proxies.proxyFor(InetSocketAddress.createUnresolved(host, port)) : null;
      if (proxy != null) {
        return List.of(new EquivalentAddressGroup(proxy));
      }
      List<EquivalentAddressGroup> addresses = new ArrayList<>();
      for (InetAddress address : InetAddress.getAllByName(host)) {
        addresses.add(new EquivalentAddressGroup(new InetSocketAddress(address, port)));
      }
      return addresses;
    }

    /** Java selects proxies by URI. For any other name, gRPC finds none and logs a warning. */
    private boolean fitsUri() {
      try {
        return new URI(null, host, null, null).getHost() != null;
      } catch (URISyntaxException e) {
        return false;
      }
    }

    @Override
    public void shutdown() {
      ended = true;
    }
  }
}
