// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import dev.almadia.v1.GetServerInfoResponse;
import dev.almadia.v1.GoingAway;
import io.grpc.Channel;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Holds the connections to brokers and chooses the current bootstrap broker. Thread-safe.
 *
 * <p>All calls use one address until a call fails there. Then the next address is used,
 * round-robin. A late failure from an earlier address is ignored.
 */
final class BrokerConnections implements AutoCloseable {

  /** How long a broker that sent GoingAway is avoided, if there is another. */
  private static final long LEAVING_NANOS = TimeUnit.SECONDS.toNanos(30);

  /** Number of a broker that is no bootstrap address. */
  private static final int NOT_BOOTSTRAP = -1;

  /** Most brokers beside the bootstrap addresses. */
  private static final int NAMED_MAX = 1_000;

  private final ChannelFactory channels;
  private final TimeoutClock clock;
  private final List<Target> targets;

  /** Brokers learned from routing hints, by address. Also guards {@code closed}. */
  private final Map<String, Target> named = new HashMap<>();

  private boolean closed;
  private final AtomicInteger current = new AtomicInteger();

  /** When each bootstrap broker last sent GoingAway, by its number; System.nanoTime. */
  private final Map<Integer, Long> askedNanos = new ConcurrentHashMap<>();

  /** A broker to talk to, with the connections to it. */
  static final class Target {
    private final int number;
    private final String address;
    private final ManagedChannel channel;
    private final StreamConnections streams;
    private final TimeoutClock clock;
    private final SilenceDetector silence;

    /** Cached GetServerInfo response; null if unknown or possibly outdated. */
    private volatile @Nullable GetServerInfoResponse info;

    private Target(int number, String address, ChannelFactory channels, TimeoutClock clock) {
      HostAndPort at = HostAndPort.parse(address);
      this.number = number;
      this.address = address;
      this.clock = clock;
      this.silence = new SilenceDetector(clock);
      this.channel = channels.open(at);
      this.streams =
          new StreamConnections(channel.authority(), () -> channels.open(at), this::callsMax);
    }

    private int callsMax() {
      GetServerInfoResponse told = info;
      return told == null ? 0 : told.getLimits().getMaxCallsPerConnection();
    }

    /** Its place among the bootstrap addresses, -1 if it is none of them. */
    int number() {
      return number;
    }

    /** Where it is, host:port. */
    String address() {
      return address;
    }

    /** For calls that are answered soon. */
    ManagedChannel channel() {
      return channel;
    }

    /** For streams, and calls that wait for something to happen. */
    Channel streams() {
      return streams;
    }

    TimeoutClock clock() {
      return clock;
    }

    /** Tracks whether the broker responds to writes. */
    SilenceDetector silence() {
      return silence;
    }

    /** Returns the broker's description of itself; null if it must be asked. */
    @Nullable GetServerInfoResponse info() {
      return info;
    }

    /** It said who it is and what it can do. */
    void learn(GetServerInfoResponse told) {
      info = told;
    }

    /** Begins to close all connections. */
    private List<ManagedChannel> close() {
      List<ManagedChannel> closing = new ArrayList<>(streams.close());
      channel.shutdownNow();
      closing.add(channel);
      return closing;
    }
  }

  BrokerConnections(ClientOptions options, TimeoutClock clock) {
    this.clock = clock;
    this.channels = new ChannelFactory(options);
    List<Target> made = new ArrayList<>();
    for (HostAndPort address : options.servers()) {
      made.add(new Target(made.size(), address.toString(), channels, clock));
    }
    targets = List.copyOf(made);
  }

  TimeoutClock clock() {
    return clock;
  }

  /** Number of addresses, at least 1. */
  int count() {
    return targets.size();
  }

  /**
   * Returns the current broker, after failing over if it has stopped responding to writes. Ends its
   * connection's backoff.
   */
  Target current() {
    Target used = targets.get(current.get());
    if (used.silence().isSilent()) {
      failed(used);
      used = targets.get(current.get());
    }
    return awake(used);
  }

  /** A bootstrap broker by chance, so that the long streams of many clients spread. */
  Target any() {
    return after(targets.get(ThreadLocalRandom.current().nextInt(targets.size())));
  }

  /** The bootstrap broker to try after this one. */
  Target after(Target target) {
    return awake(targets.get(next(target, List.of())));
  }

  /**
   * The broker at an address that another one named. Its connection is kept like those to the
   * bootstrap addresses.
   *
   * @return null if that is no address, the token may not be sent there, or there are too many
   *     already
   */
  @Nullable Target at(String endpoint) {
    for (Target target : targets) {
      if (target.address().equals(endpoint)) {
        return awake(target);
      }
    }
    synchronized (named) {
      Target known = named.get(endpoint);
      if (known == null && !closed && named.size() < NAMED_MAX) {
        known = newTarget(endpoint);
      }
      return known == null ? null : awake(known);
    }
  }

  private @Nullable Target newTarget(String endpoint) {
    try {
      Target made = new Target(NOT_BOOTSTRAP, endpoint, channels, clock);
      named.put(endpoint, made);
      return made;
    } catch (IllegalArgumentException e) {
      return null;
    }
  }

  private static Target awake(Target target) {
    // gRPC doubles its reconnect pause up to two minutes; callers here have their own back-off.
    if (target.channel().getState(true) == ConnectivityState.TRANSIENT_FAILURE) {
      target.channel().resetConnectBackoff();
    }
    target.streams.awake();
    return target;
  }

  /** Notes that a call failed at this broker: the next address is used from now on. */
  void failed(Target target) {
    // Another version may be started there.
    target.info = null;
    boolean unused = current.compareAndSet(target.number(), next(target, List.of()));
  }

  /**
   * Notes that a broker asked its clients to go elsewhere, and goes there. In a rolling restart all
   * brokers ask in turn, so an earlier request no longer counts against a broker that this one
   * names, and never keeps a client at a broker that is about to end its stream.
   *
   * @return where to; null if the client is to stay
   */
  @Nullable Target leave(Target target, GoingAway asked) {
    List<String> endpoints = asked.getEndpointsList();
    for (Target other : targets) {
      if (endpoints.contains(other.address())) {
        askedNanos.remove(other.number());
      }
    }
    askedNanos.put(target.number(), System.nanoTime());
    int next = next(target, endpoints);
    if (next == target.number() || (isLeft(next) && asked.getGraceMs() == 0)) {
      return null;
    }
    boolean unused = current.compareAndSet(target.number(), next);
    int used = current.get();
    return isLeft(used) ? targets.get(next) : targets.get(used);
  }

  /** The next broker, round-robin. Avoids brokers that are going away and prefers the endpoints. */
  private int next(Target from, List<String> endpoints) {
    int simply = (from.number() + 1) % targets.size();
    int willing = -1;
    for (int i = 0; i < targets.size() - 1; i++) {
      int number = (simply + i) % targets.size();
      if (isLeft(number)) {
        continue;
      }
      if (endpoints.contains(targets.get(number).address())) {
        return number;
      }
      willing = willing < 0 ? number : willing;
    }
    return willing < 0 ? simply : willing;
  }

  private boolean isLeft(int number) {
    Long asked = askedNanos.get(number);
    return asked != null && clock.nanosSince(asked) < LEAVING_NANOS;
  }

  /** Closes all connections; calls under way fail. Waits at most two seconds. */
  @Override
  public void close() {
    List<Target> all = new ArrayList<>(targets);
    synchronized (named) {
      closed = true;
      all.addAll(named.values());
    }
    List<ManagedChannel> closing = new ArrayList<>();
    all.forEach(target -> closing.addAll(target.close()));
    long endNanos = System.nanoTime() + Duration.ofSeconds(2).toNanos();
    try {
      for (ManagedChannel channel : closing) {
        long leftNanos = Math.max(0, endNanos - System.nanoTime());
        if (!channel.awaitTermination(leftNanos, TimeUnit.NANOSECONDS)) {
          return;
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  boolean isClosed() {
    synchronized (named) {
      return closed;
    }
  }
}
