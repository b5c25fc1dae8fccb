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
 * Which other brokers there are and where. Any thread.
 *
 * <p>Metadata name one address for each broker. It is wrong after all brokers got new ones at once,
 * as containers do: the metadata leader that would record the new addresses is only elected when
 * the brokers find each other. So there are other sources, and whoever connects tries all:
 *
 * <ol>
 *   <li>where a link to the broker came up, until metadata name another address than then
 *   <li>the metadata
 *   <li>what the broker or others said of it (see {@link ClusterBootstrap})
 *   <li>{@code initial-brokers}
 * </ol>
 */
public final class PeerDirectory implements PeerAddresses {
  private static final Logger LOG = LoggerFactory.getLogger(PeerDirectory.class);

  private final BrokerConfig config;
  private final Supplier<MetadataImage> images;
  private final Map<Integer, Reached> reached = new ConcurrentHashMap<>();
  // Set once, when the broker starts.
  private volatile @Nullable ClusterBootstrap entry;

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

  /** What those that are asked tell counts from now on. */
  public void learnFrom(ClusterBootstrap looking) {
    entry = looking;
  }

  /** Brokers that may be peers before metadata say so. */
  public Set<Integer> expected() {
    ClusterBootstrap looking = entry;
    return looking == null ? config.initialBrokers().keySet() : looking.known();
  }

  /** Those to keep links to; as long as metadata do not know this broker, all it was told of. */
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
        LOG.warn("broker {} has a wrong address: {}", brokerId, e.getMessage());
      }
    }
    ClusterBootstrap looking = entry;
    Endpoint heard = looking == null ? null : looking.addressOf(brokerId);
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
