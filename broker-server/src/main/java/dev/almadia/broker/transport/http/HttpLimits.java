// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.http;

import dev.almadia.broker.transport.grpc.GrpcServers;

/**
 * The bounds of the HTTP port.
 *
 * @param connectionsMax open connections, and twice as many while none has stalled; above callsMax,
 *     so that health checks always find room
 * @param callsMax API requests in progress, including streams
 * @param streamsMax open streams
 * @param bodyBytesMax one request body
 * @param times bounds of time
 */
public record HttpLimits(
    int connectionsMax, int callsMax, int streamsMax, int bodyBytesMax, Times times) {
  /** The limits of a broker. */
  public static final HttpLimits DEFAULT =
      new HttpLimits(
          1_000,
          700,
          200,
          GrpcServers.PUBLIC_READ_BYTES_MAX,
          new Times(5_000, 30_000, 120_000, 60_000, 15_000, 1_000));

  /** Lowers the limits in proportion, if so many file descriptors are not enough for them. */
  public HttpLimits within(int files) {
    int connections = Math.min(connectionsMax, files / 2);
    return new HttpLimits(
        connections,
        callsMax * connections / connectionsMax,
        streamsMax * connections / connectionsMax,
        bodyBytesMax,
        times);
  }

  /**
   * Bounds of time.
   *
   * @param headersMs from a request's first byte to the end of its headers
   * @param bodyMs from there to the end of its body
   * @param idleMs between requests; longer than the 60 s for which proxies usually reuse a
   *     connection
   * @param unreadMs for the client to read a response, or one piece of a stream
   * @param keepaliveMs between keepalive lines of a stream
   * @param graceMs of waiting for the client, until its connection counts as stalled
   */
  public record Times(
      int headersMs, int bodyMs, int idleMs, int unreadMs, int keepaliveMs, int graceMs) {}
}
