// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.server;

import dev.almadia.broker.cluster.core.DiskJudge;
import dev.almadia.broker.cluster.membership.AccessNews;
import dev.almadia.broker.cluster.membership.BrokerClocks;
import dev.almadia.broker.cluster.membership.PeerDirectory;
import dev.almadia.broker.cluster.membership.PeerDiskPositions;
import dev.almadia.broker.cluster.membership.PeerExchange;
import dev.almadia.broker.config.Bound;
import dev.almadia.broker.config.BrokerConfig;
import dev.almadia.broker.config.Endpoint;
import dev.almadia.broker.config.MemoryBounds;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metrics.Metric;
import dev.almadia.broker.routing.BrokerIdentity;
import dev.almadia.broker.transport.grpc.ChecksumChannel;
import dev.almadia.broker.transport.grpc.Forwarder;
import dev.almadia.broker.transport.grpc.PeerChannels;
import dev.almadia.broker.transport.peer.HelloRules;
import dev.almadia.broker.transport.peer.PeerContext;
import dev.almadia.broker.transport.peer.PeerFailureDetector;
import dev.almadia.broker.transport.peer.PeerNetwork;
import dev.almadia.raft.link.DiskReport;
import dev.almadia.raft.link.Lane;
import dev.almadia.raft.link.PeerBatch;
import dev.almadia.raft.link.PeerInbox;
import dev.almadia.raft.link.PeerLinks;
import dev.almadia.raft.shard.RaftNode;
import io.grpc.ManagedChannel;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Connects this broker to the others: addresses, Raft links, channels for forwarded calls, failure
 * detection, and the exchange of clocks and disk positions. Any thread.
 */
final class PeerConnections implements AutoCloseable {
  private final int self;
  private final BrokerIdentity identity;
  private final Platform platform;
  private final MeterRegistry meters;
  private final Supplier<MetadataImage> images;
  private final PeerDirectory directory;
  private final PeerFailureDetector failureDetector;
  private final PeerChannels channels;
  private final Forwarder forwarder;
  private final PeerDiskPositions disks;
  private final PeerExchange exchange;

  /** The latest report of each connected peer that sends them. */
  private final Map<Integer, DiskReport> diskReports = new ConcurrentHashMap<>();

  private final InboxRelay relay;
  private final HelloRules rules;
  private final PeerNetwork links;

  PeerConnections(
      BrokerConfig config,
      RunningBroker.Base base,
      Supplier<MetadataImage> images,
      BrokerClocks clocks,
      MemoryBounds memory) {
    this.self = config.brokerId();
    this.identity = base.identity();
    this.platform = base.platform();
    this.meters = base.meters();
    this.images = images;
    directory = new PeerDirectory(config, images);
    failureDetector = new PeerFailureDetector(silentTurns(config), this::silenceChanged);
    channels =
        new PeerChannels(
            brokerId -> failureDetector.isSilent(brokerId) ? null : directory.addressOf(brokerId),
            this::openChannel);
    forwarder = new Forwarder(self, platform.ticker(), channels::channelTo);
    disks = new PeerDiskPositions(self, identity, base.store(), newRunId(), platform.noteThread());
    exchange = new PeerExchange(clocks, disks, forwarder, platform.ticker(), this::recheckLinks);
    relay = new InboxRelay(channels, failureDetector, disks, diskReports, this::noteAccess);
    rules =
        new HelloRules(
            new HelloRules.Self(self, identity.incarnation(), this::clusterId),
            images,
            directory::expected,
            this::isConnected,
            exchange);
    links =
        platform.links(
            new PeerContext(
                self,
                rules,
                directory,
                platform.linkTimers(),
                platform.environment()::nanoTime,
                config.memory().peerQueueBytes(),
                memory.of(Bound.PEERS)),
            relay);
  }

  /** 1.5 election timeouts: Raft needs one to notice, and another broker may lead soon after. */
  private static int silentTurns(BrokerConfig config) {
    return (int) (config.timing().electionTimeoutMs() * 3L / 2 / BrokerDuties.TURN_MS);
  }

  /** A random id that distinguishes this start from all others on the same disk. */
  private long newRunId() {
    long bits = 0;
    for (int i = 0; i < Long.BYTES; i++) {
      bits = bits << Byte.SIZE | platform.environment().random(1 << Byte.SIZE);
    }
    return bits;
  }

  private boolean isConnected(int brokerId) {
    return links.isConnected(brokerId);
  }

  /** A peer counts as heard only while all links are up, because it tells no revision otherwise. */
  private void noteAccess(int brokerId, PeerBatch batch) {
    AccessNews news = exchange.access();
    news.learn(batch.accessRevision());
    if (!news.hasHeard() && links.isConnected(brokerId)) {
      news.heard();
    }
  }

  private String clusterId() {
    String recorded = identity.clusterId();
    return recorded.isEmpty() ? images.get().clusterId() : recorded;
  }

  private void silenceChanged(int brokerId, boolean isSilent) {
    if (isSilent) {
      channels.end(brokerId);
    }
    RaftNode node = relay.target;
    if (node != null) {
      node.setSilent(brokerId, isSilent);
    }
  }

  ChecksumChannel openChannel(Endpoint address) {
    return new ChecksumChannel(
        platform.channel(address), Metric.DAMAGED_MESSAGES.counter(meters)::increment);
  }

  /** The links on which Raft sends. The failure detector sees their traffic. */
  PeerLinks raftLinks() {
    return failureDetector.through(disks.through(links));
  }

  /** Delivers incoming Raft messages to this node from now on. */
  void deliverTo(RaftNode node) {
    relay.bind(node);
  }

  /** Keeps links to all known brokers. */
  synchronized void connect() {
    links.connectTo(directory.wanted());
  }

  /** Closes the links to brokers that may no longer be peers. */
  void recheckLinks() {
    links.recheck();
  }

  /**
   * Runs one turn of the failure detector. Timer thread.
   *
   * @param isMetadataDamaged the image may then lack this broker, which repairs and recoveries must
   *     still reach
   */
  void detectFailures(boolean isMetadataDamaged) {
    List<Integer> others = new ArrayList<>(images.get().brokers().keySet());
    // A broker has nothing to serve before it is a member.
    boolean isMember = others.remove(Integer.valueOf(self));
    failureDetector.turn(isMember ? others : List.of(), links);
    if (!isMember && isMetadataDamaged) {
      for (int brokerId : directory.wanted()) {
        boolean _ =
            links.isConnected(brokerId) && links.send(brokerId, Lane.CONTROL, PeerBatch.EMPTY);
      }
    }
  }

  /** Exchanges clocks and disk positions with the connected brokers. Timer thread. */
  void exchangeStatus() {
    Set<Integer> connected = new TreeSet<>(images.get().brokers().keySet());
    connected.removeIf(brokerId -> !links.isConnected(brokerId));
    exchange.turn(connected, disks.through(links));
    if (!images.get().formerDisks().isEmpty()) {
      // A former disk gives way as soon as the registered one is back.
      links.recheck();
    }
  }

  /** The number of other brokers in the cluster. */
  int others() {
    return (int) images.get().brokers().keySet().stream().filter(id -> id != self).count();
  }

  private boolean isHeard(int brokerId) {
    return links.isConnected(brokerId) && !failureDetector.isSilent(brokerId);
  }

  /** The news of the disks of the peers that are heard, by broker id. */
  Map<Integer, DiskJudge.Peer> heardDisks() {
    Map<Integer, DiskJudge.Peer> heard = new TreeMap<>();
    for (int brokerId : images.get().brokers().keySet()) {
      if (isHeard(brokerId)) {
        heard.put(brokerId, new DiskJudge.Peer(diskReports.get(brokerId)));
      }
    }
    return heard;
  }

  @Nullable DiskReport diskReportOf(int brokerId) {
    return isHeard(brokerId) ? diskReports.get(brokerId) : null;
  }

  /**
   * Sends a report on this broker's disk, and the {@link AccessNews}, to the connected peers. A
   * lost one is not resent.
   */
  void send(DiskReport report) {
    PeerLinks out = raftLinks();
    PeerBatch batch = PeerBatch.EMPTY.with(report).withAccessRevision(exchange.access().revision());
    for (int brokerId : images.get().brokers().keySet()) {
      if (links.isConnected(brokerId)) {
        boolean _ = out.send(brokerId, Lane.CONTROL, batch);
      }
    }
  }

  boolean isCutOff() {
    return failureDetector.isCutOff();
  }

  @Nullable ManagedChannel channelTo(int brokerId) {
    return channels.channelTo(brokerId);
  }

  PeerDirectory directory() {
    return directory;
  }

  Forwarder forwarder() {
    return forwarder;
  }

  PeerDiskPositions disks() {
    return disks;
  }

  HelloRules rules() {
    return rules;
  }

  PeerExchange exchange() {
    return exchange;
  }

  PeerNetwork links() {
    return links;
  }

  @Override
  public void close() {
    links.close();
    channels.close();
  }

  private interface BatchListener {
    void received(int fromBroker, PeerBatch batch);
  }

  /**
   * Passes incoming messages to Raft. It exists because links and Raft each need the other at
   * construction. Messages before {@link #bind} are dropped, which Raft tolerates.
   */
  private static final class InboxRelay implements PeerInbox {
    private final PeerChannels channels;
    private final PeerFailureDetector failureDetector;
    private final PeerDiskPositions disks;

    private final Map<Integer, DiskReport> diskReports;
    private final BatchListener accessNews;

    // Set once, before the ports open.
    private volatile @Nullable RaftNode target;

    InboxRelay(
        PeerChannels channels,
        PeerFailureDetector failureDetector,
        PeerDiskPositions disks,
        Map<Integer, DiskReport> diskReports,
        BatchListener accessNews) {
      this.accessNews = accessNews;
      this.disks = disks;
      this.diskReports = diskReports;
      this.channels = channels;
      this.failureDetector = failureDetector;
    }

    void bind(RaftNode node) {
      target = node;
    }

    @Override
    public void receive(int fromBroker, PeerBatch batch) {
      failureDetector.heard(fromBroker);
      accessNews.received(fromBroker, batch);
      // Before Raft counts the batch's votes and acknowledgements.
      disks.heard(fromBroker, batch.synced());
      if (batch.disk() != null) {
        diskReports.put(fromBroker, batch.disk());
      }
      PeerInbox inbox = target;
      if (inbox != null && !batch.isEmpty()) {
        inbox.receive(fromBroker, batch);
      }
    }

    @Override
    public void connected(int brokerId) {
      channels.reachable(brokerId);
      PeerInbox inbox = target;
      if (inbox != null) {
        inbox.connected(brokerId);
      }
    }

    @Override
    public void disconnected(int brokerId) {
      // The peer may come back with an older disk.
      disks.save();
      diskReports.remove(brokerId);
      PeerInbox inbox = target;
      if (inbox != null) {
        inbox.disconnected(brokerId);
      }
    }
  }
}
