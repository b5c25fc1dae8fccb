// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.http;

import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Executor;

/**
 * The resources that all connections share. Any thread.
 *
 * <p>When connections or memory for unread responses run out, the client that has been passive for
 * the longest time loses its connection. Refusing the newest would let stuck clients lock out
 * health checks.
 *
 * <p>In a burst, a health check may be the oldest connection before the broker has read its
 * request. So only stalled connections give way at the limit, and others only at twice the limit.
 */
final class Capacity {
  final HttpLimits limits;
  final Quota calls;
  final Quota streams;
  final Quota bodies;
  final Quota responses;

  /** Runs all work of the API. Its queue holds at most one task per call. */
  final Executor workers;

  /** Least recently used first. */
  private final Set<HttpConnection> open = new LinkedHashSet<>();

  /** A subset of the open ones, oldest stall first. */
  private final Set<HttpConnection> stalled = new LinkedHashSet<>();

  /** Bytes of each connection's unfinished write, oldest first. */
  private final Map<HttpConnection, Integer> writes = new LinkedHashMap<>();

  private long unreadBytes;

  Capacity(HttpLimits limits, Executor workers) {
    this.limits = limits;
    this.workers = workers;
    calls = new Quota("pool of HTTP calls", limits.callsMax());
    streams = new Quota("pool of HTTP streams", limits.streamsMax());
    bodies = new Quota("buffer for HTTP requests", limits.bytes().bodiesMax());
    responses = new Quota("buffer for HTTP responses", limits.bytes().responsesMax());
  }

  /** Notes that a connection was opened or has a new request. */
  synchronized void touch(HttpConnection connection) {
    open.remove(connection);
    open.add(connection);
    endStall(connection);
    makeRoom();
    if (open.size() > 2 * limits.connectionsMax()) {
      evict(open.stream().filter(other -> !other.isInCall()).findFirst().orElse(connection));
    }
  }

  /** Notes that a connection without a call has waited for its client beyond the grace period. */
  synchronized void beginStall(HttpConnection connection) {
    if (open.contains(connection)) {
      stalled.add(connection);
      makeRoom();
    }
  }

  synchronized void endStall(HttpConnection connection) {
    stalled.remove(connection);
  }

  private void makeRoom() {
    while (open.size() > limits.connectionsMax() && !stalled.isEmpty()) {
      evict(stalled.iterator().next());
    }
  }

  /** A connection has one unfinished write at a time. */
  synchronized void beginWrite(HttpConnection connection, int bytes) {
    while (!writes.isEmpty() && unreadBytes + bytes > limits.bytes().responsesMax()) {
      evict(writes.keySet().iterator().next());
    }
    writes.merge(connection, bytes, Integer::sum);
    unreadBytes += bytes;
  }

  synchronized void endWrite(HttpConnection connection) {
    Integer bytes = writes.remove(connection);
    unreadBytes -= bytes == null ? 0 : bytes;
  }

  synchronized void remove(HttpConnection connection) {
    open.remove(connection);
    endStall(connection);
    endWrite(connection);
  }

  private void evict(HttpConnection connection) {
    remove(connection);
    connection.onLoop(connection::close);
  }
}
