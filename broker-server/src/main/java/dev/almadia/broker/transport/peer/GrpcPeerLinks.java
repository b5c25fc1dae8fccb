// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.peer;

import dev.almadia.broker.config.Endpoint;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.loopback.PeerDoors;
import dev.almadia.broker.metrics.Metric;
import dev.almadia.broker.transport.grpc.ChecksumChannel;
import dev.almadia.broker.transport.grpc.GrpcLoops;
import dev.almadia.broker.transport.grpc.Statuses;
import dev.almadia.internal.v1.PeerFrame;
import dev.almadia.internal.v1.PeerHello;
import dev.almadia.raft.link.Lane;
import dev.almadia.raft.link.PeerBatch;
import dev.almadia.raft.link.PeerInbox;
import io.grpc.BindableService;
import io.grpc.ChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The Raft links to all other brokers. Each broker opens a control stream and a data stream to each
 * peer, so a pair has four. Streams are one-way; responses travel on the responder's own streams.
 * Any thread.
 */
public final class GrpcPeerLinks implements PeerNetwork {
  private static final Logger LOG = LoggerFactory.getLogger(GrpcPeerLinks.class);

  private final PeerContext peerContext;
  private final PeerInbox inbox;
  private final MeterRegistry meters;
  private final Function<Endpoint, ManagedChannel> channels;
  private final Map<Integer, Peer> peers = new ConcurrentHashMap<>();
  private final Map<Integer, String> lastRefusals = new ConcurrentHashMap<>();
  private final Counter sentFrames;
  private final Counter sentBytes;
  private final Counter droppedBatches;
  private final Counter receivedFrames;
  private final Counter damagedFrames;
  // Set once, read by any thread: no peer is added afterwards.
  private volatile boolean closed;

  /** All that is kept of a peer. */
  private static final class Peer {
    private final PeerState state;
    private final OutboundPeer outbound;
    private final SentFrames sent = new SentFrames();

    Peer(GrpcPeerLinks links, int brokerId) {
      state = new PeerState(brokerId, links.inbox);
      outbound = new OutboundPeer(brokerId, links.peerContext, state, links::channelTo);
    }
  }

  /** Links that bring what arrives to the inbox; nothing is connected yet. */
  public GrpcPeerLinks(
      PeerContext peerContext,
      PeerInbox inbox,
      MeterRegistry meters,
      ChannelCredentials credentials,
      GrpcLoops loops) {
    this(
        peerContext,
        inbox,
        meters,
        address ->
            OutboundPeer.nettyChannel(
                PeerDoors.route(peerContext.self(), address), credentials, loops));
  }

  /**
   * Creates the links on a given network.
   *
   * @param channels makes a new channel to an address; it is shut down with its link
   */
  public GrpcPeerLinks(
      PeerContext peerContext,
      PeerInbox inbox,
      MeterRegistry meters,
      Function<Endpoint, ManagedChannel> channels) {
    this.peerContext = peerContext;
    this.channels = channels;
    this.inbox = inbox;
    this.meters = meters;
    sentFrames = Metric.PEER_SENT_FRAMES.counter(meters);
    sentBytes = Metric.PEER_SENT_BYTES.counter(meters);
    droppedBatches = Metric.PEER_DROPPED_BATCHES.counter(meters);
    receivedFrames = Metric.PEER_RECEIVED_FRAMES.counter(meters);
    damagedFrames = Metric.PEER_DAMAGED_FRAMES.counter(meters);
  }

  @Override
  public List<BindableService> services() {
    return List.of(new PeerServer(this));
  }

  @Override
  public void connectTo(Collection<Integer> brokerIds) {
    for (int brokerId : brokerIds) {
      if (brokerId != peerContext.self() && !closed) {
        Peer ignored = peer(brokerId);
      }
    }
  }

  @Override
  public void recheck() {
    for (Peer peer : peers.values()) {
      peer.outbound.recheck();
      for (PeerServer.InboundStream stream : peer.state.inboundStreams()) {
        PeerHello hello = stream.hello();
        Decision<Ok> checked = hello == null ? Decision.ok() : rules().check(hello);
        if (hello != null && checked.isRefused()) {
          refused(hello.getBrokerId(), checked.error());
          stream.end(Statuses.toException(checked.error()).getStatus());
        }
      }
    }
  }

  @Override
  public boolean send(int toBroker, Lane lane, PeerBatch batch) {
    Peer peer = peers.get(toBroker);
    if (peer == null) {
      return false;
    }
    List<PeerFrame> frames =
        lane == Lane.CONTROL ? peer.sent.encode(batch) : PeerFrameCodec.encode(batch);
    long bytes = 0;
    for (PeerFrame frame : frames) {
      bytes += frame.getSerializedSize();
    }
    if (!peer.outbound.send(lane, frames, bytes)) {
      droppedBatches.increment();
      return false;
    }
    sentFrames.increment(frames.size());
    sentBytes.increment((double) bytes);
    return true;
  }

  @Override
  public boolean isConnected(int brokerId) {
    Peer peer = peers.get(brokerId);
    return peer != null && peer.state.isConnected();
  }

  @Override
  public void close() {
    closed = true;
    for (Peer peer : peers.values()) {
      peer.outbound.close();
      peer.state.inboundStreams().forEach(stream -> stream.end(Status.UNAVAILABLE));
    }
  }

  private ManagedChannel channelTo(Endpoint address) {
    return new ChecksumChannel(
        channels.apply(address), Metric.DAMAGED_MESSAGES.counter(meters)::increment);
  }

  HelloRules rules() {
    return peerContext.rules();
  }

  int self() {
    return peerContext.self();
  }

  void received(int from, PeerBatch batch) {
    receivedFrames.increment();
    inbox.receive(from, batch);
  }

  void countDamaged() {
    damagedFrames.increment();
  }

  /** Logged when it begins or changes; the peer tries again each second. */
  void refused(int brokerId, BrokerError refusal) {
    if (!refusal.message().equals(lastRefusals.put(brokerId, refusal.message()))) {
      LOG.warn("refused a peer: {}", refusal.message());
    }
  }

  /** A newer stream takes the place of an older one, whose end may not have been noticed yet. */
  void inboundBegan(int brokerId, Lane lane, PeerServer.InboundStream stream) {
    Peer peer = peer(brokerId);
    PeerServer.InboundStream older = peer.state.inboundBegan(lane, stream);
    if (older != null) {
      older.end(Status.ABORTED.withDescription("replaced by a newer stream"));
    }
    lastRefusals.remove(brokerId);
    peer.outbound.nudge();
  }

  void inboundEnded(int brokerId, Lane lane, PeerServer.InboundStream stream) {
    Peer peer = peers.get(brokerId);
    if (peer != null) {
      peer.state.inboundEnded(lane, stream);
    }
  }

  private Peer peer(int brokerId) {
    return peers.computeIfAbsent(
        brokerId,
        id -> {
          Peer made = new Peer(this, id);
          String label = Integer.toString(id);
          Metric.PEER_QUEUED_BYTES.read(meters, made.outbound, OutboundPeer::queuedBytes, label);
          Metric.PEER_CONNECTED.read(meters, made.state, s -> s.isConnected() ? 1 : 0, label);
          made.outbound.start();
          return made;
        });
  }
}
