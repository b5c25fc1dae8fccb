// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.membership;

import dev.almadia.broker.config.BrokerConfig;
import dev.almadia.broker.config.Endpoint;
import dev.almadia.broker.metadata.core.BrokerImage;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.transport.peer.PeerAddresses;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Knows the other brokers and their addresses. Any thread.
 *
 * <p>The metadata has one address per broker. If all brokers get new addresses at once, as
 * containers do, they must find each other before they can elect a leader that records them. A
 * connection therefore tries all of these:
 *
 * <ol>
 *   <li>the address of the last link, until the address in the metadata changes
 *   <li>the address in the metadata
 *   <li>the address that the broker or its peers reported (see {@link ClusterBootstrap})
 *   <li>{@code initial-brokers}
 * </ol>
 */
public final class PeerDirectory implements PeerAddresses {
  private static final Logger LOG = LoggerFactory.getLogger(PeerDirectory.class);

  private final BrokerConfig config;
  private final Supplier<MetadataImage> images;
  private final Map<Integer, Reached> reached = new ConcurrentHashMap<>();
  // Set once, when the broker starts.
  private volatile @Nullable ClusterBootstrap bootstrap;

  /**
   * Where a broker was found.
   *
   * @param recorded its address in the metadata at that time; empty if there was none
   */
  private record Reached(Endpoint address, String recorded) {}

  public PeerDirectory(BrokerConfig config, Supplier<MetadataImage> images) {
    this.config = config;
    this.images = images;
  }

  /** Adds the addresses that the bootstrap learns from now on. */
  public void learnFrom(ClusterBootstrap joining) {
    bootstrap = joining;
  }

  /** Brokers that may be peers before metadata say so. */
  public Set<Integer> expected() {
    ClusterBootstrap joining = bootstrap;
    return joining == null ? config.initialBrokers().keySet() : joining.known();
  }

  /**
   * The brokers to keep links to. Until this broker is registered, includes all that it has heard
   * of.
   */
  public Set<Integer> wanted() {
    Set<Integer> known = images.get().brokers().keySet();
    Set<Integer> wanted = new TreeSet<>(known);
    if (!known.contains(config.brokerId())) {
      wanted.addAll(expected());
    }
    return wanted;
  }

  @Override
  public void reached(int brokerId, Endpoint address) {
    reached.put(brokerId, new Reached(address, recordedAddress(brokerId)));
  }

  @Override
  public List<Endpoint> of(int brokerId) {
    Set<Endpoint> addresses = new LinkedHashSet<>();
    String recorded = recordedAddress(brokerId);
    Reached last = reached.get(brokerId);
    if (last != null && last.recorded().equals(recorded)) {
      addresses.add(last.address());
    }
    if (!recorded.isEmpty()) {
      try {
        addresses.add(Endpoint.parse(recorded));
      } catch (IllegalArgumentException e) {
        LOG.warn("broker {} has an invalid address: {}", brokerId, e.getMessage());
      }
    }
    ClusterBootstrap joining = bootstrap;
    Endpoint heard = joining == null ? null : joining.addressOf(brokerId);
    if (heard != null) {
      addresses.add(heard);
    }
    Endpoint configured = config.initialBrokers().get(brokerId);
    if (configured != null) {
      addresses.add(configured);
    }
    return List.copyOf(addresses);
  }

  private String recordedAddress(int brokerId) {
    BrokerImage known = images.get().brokers().get(brokerId);
    return known == null ? "" : known.internalEndpoint();
  }

  /** The likeliest address of a broker's internal port, null if none is known. */
  public @Nullable Endpoint addressOf(int brokerId) {
    // Each forwarded call asks, so the usual answer parses nothing.
    Reached last = reached.get(brokerId);
    if (last != null && last.recorded().equals(recordedAddress(brokerId))) {
      return last.address();
    }
    List<Endpoint> addresses = of(brokerId);
    return addresses.isEmpty() ? null : addresses.get(0);
  }

  /** Internal addresses at which others may be, to ask for the cluster. */
  public List<Endpoint> seeds() {
    Set<Integer> others = new TreeSet<>(config.initialBrokers().keySet());
    others.addAll(images.get().brokers().keySet());
    others.remove(config.brokerId());
    List<Endpoint> seeds = new ArrayList<>(config.join());
    others.forEach(brokerId -> seeds.addAll(of(brokerId)));
    return seeds.stream().distinct().toList();
  }
}
