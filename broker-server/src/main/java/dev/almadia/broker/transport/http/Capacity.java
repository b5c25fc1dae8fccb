// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.http;

import dev.almadia.broker.config.Bound;
import dev.almadia.broker.config.FairShares;
import dev.almadia.broker.config.MemoryBounds;
import dev.almadia.broker.core.Caller;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.security.AccessControl;
import dev.almadia.broker.security.FairExecutor;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The resources that all connections share. Any thread.
 *
 * <p>When connections or memory for unread responses run out, the principal that has the most loses
 * the connection that has been passive for the longest time. Refusing the newest would let stuck
 * clients lock out health checks.
 *
 * <p>In a burst, a health check may be the oldest connection before the broker has read its
 * request. So only stalled connections give way at the limit, and others only at twice the limit.
 */
final class Capacity {
  final HttpLimits limits;
  final MemoryBounds memory;
  final AccessControl access;
  final FairShares calls;
  final FairShares streams;

  /** Runs all work of the API. Its queue holds at most one task per call. */
  final FairExecutor workers;

  private final FairShares connections;

  /** The part of {@link Bound#RESPONSES} that waits for this port's clients. */
  private final FairShares unread;

  /** Each connection's latest principal, least recently used first. */
  private final Map<HttpConnection, String> open = new LinkedHashMap<>();

  /** A subset of the open ones, oldest stall first. */
  private final Set<HttpConnection> stalled = new LinkedHashSet<>();

  /** Bytes of each connection's unfinished write, oldest first. */
  private final Map<HttpConnection, FairShares.Share> writes = new LinkedHashMap<>();

  Capacity(HttpLimits limits, FairExecutor workers, MemoryBounds memory, AccessControl access) {
    this.limits = limits;
    this.workers = workers;
    this.memory = memory;
    this.access = access;
    calls = new FairShares(limits.callsMax());
    streams = new FairShares(limits.streamsMax());
    connections = new FairShares(limits.connectionsMax());
    unread = new FairShares(memory.of(Bound.RESPONSES).limit() / 2);
    String remedy = "limit the principal's calls with 'almadia quotas set --calls', or use gRPC";
    memory.watch("HTTP calls", remedy, calls::usage);
    memory.watch("HTTP streams", remedy, streams::usage);
  }

  /**
   * Whether so much is free. While security is enforced, callers without credentials get a quarter.
   */
  boolean hasRoom(FairShares shares, String principal, long more) {
    return shares.used() + more <= shares.limit()
        && !(principal.equals(Caller.NOBODY) && exceedsAnonymousPart(shares, more));
  }

  private boolean exceedsAnonymousPart(FairShares shares, long more) {
    return access.isEnforced() && shares.heldBy(Caller.NOBODY) + more > shares.limit() / 4;
  }

  /** Takes a slot, or throws THROTTLED. Without security, one caller may take all. */
  synchronized void takeSlot(FairShares slots, String principal, String name) {
    if (!hasRoom(slots, principal, 1) || !(access.isOff() || slots.admits(principal, 1))) {
      throw HttpFailure.of(Errors.throttled(name, slots.limit()));
    }
    slots.add(principal, 1);
  }

  /** Notes that a connection was opened or has a new request. */
  synchronized void touch(HttpConnection connection) {
    String principal = open.remove(connection);
    if (principal == null) {
      principal = Caller.NOBODY;
      connections.add(principal, 1);
    }
    open.put(connection, principal);
    endStall(connection);
    makeRoom();
    if (open.size() > 2 * limits.connectionsMax()) {
      evict(
          firstOfLargest(open.keySet().stream().filter(other -> !other.isInCall()))
              .orElse(connection));
    }
  }

  /** Lets a connection count for the principal of its request. */
  synchronized void assign(HttpConnection connection, String principal) {
    String before = open.replace(connection, principal);
    if (before != null) {
      connections.release(before, 1);
      connections.add(principal, 1);
    }
  }

  /** Notes that a connection without a call has waited for its client beyond the grace period. */
  synchronized void beginStall(HttpConnection connection) {
    if (open.containsKey(connection)) {
      stalled.add(connection);
      makeRoom();
    }
  }

  synchronized void endStall(HttpConnection connection) {
    stalled.remove(connection);
  }

  /** A small user's idle connection does not give way to a large user's busy ones. */
  private void makeRoom() {
    while (open.size() > limits.connectionsMax() && !stalled.isEmpty()) {
      HttpConnection first = firstOfLargest(stalled.stream()).orElseThrow();
      if (weightOf(first) < connections.usage().largest().get(0).held()) {
        return;
      }
      evict(first);
    }
  }

  private Optional<HttpConnection> firstOfLargest(Stream<HttpConnection> candidates) {
    return candidates.reduce((first, next) ->
        Objects.equals(open.get(first), open.get(next)) || weightOf(first) >= weightOf(next)
            ? first
            : next);
  }

  private long weightOf(HttpConnection connection) {
    String principal = Objects.requireNonNull(open.get(connection));
    return principal.equals(Caller.NOBODY) && exceedsAnonymousPart(connections, 0)
        ? Long.MAX_VALUE
        : connections.heldBy(principal);
  }

  /** A connection has one unfinished write at a time. The newest write is never evicted. */
  synchronized void beginWrite(HttpConnection connection, long bytes) {
    endWrite(connection);
    String principal = open.get(connection);
    if (principal == null || bytes == 0) {
      return;
    }
    // One response above the limit must neither evict all others nor be evicted by the next.
    long counted = Math.min(bytes, unread.limit() / 4 * 3);
    countUnread(principal, counted);
    while (!writes.isEmpty() && unread.used() > unread.limit()) {
      evict(
          Collections.max(
                  writes.entrySet(),
                  Comparator.comparingLong(write -> unread.heldBy(write.getValue().principal())))
              .getKey());
    }
    writes.put(connection, new FairShares.Share(principal, counted));
  }

  synchronized void endWrite(HttpConnection connection) {
    FairShares.Share write = writes.remove(connection);
    if (write != null) {
      countUnread(write.principal(), -write.held());
    }
  }

  private void countUnread(String principal, long bytes) {
    unread.add(principal, bytes);
    memory.of(Bound.RESPONSES).add(principal, bytes);
  }

  synchronized void remove(HttpConnection connection) {
    String principal = open.remove(connection);
    if (principal != null) {
      connections.release(principal, 1);
    }
    endStall(connection);
    endWrite(connection);
  }

  private void evict(HttpConnection connection) {
    remove(connection);
    connection.onLoop(connection::close);
  }
}
