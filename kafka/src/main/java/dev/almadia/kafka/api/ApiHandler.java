// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.api;

import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.protocol.ApiMessage;

/**
 * Answers one API of Kafka's protocol. Runs on the connection's event loop and must not block.
 *
 * @param <Q> the request
 * @param <R> the response
 */
@FunctionalInterface
public interface ApiHandler<Q extends ApiMessage, R extends ApiMessage> {
  /**
   * Starts a request. The request's buffers are slices of one array that is never reused, so the
   * handler may keep and change them.
   *
   * @return completed on any thread. If the handler throws or fails with a {@code BrokerException}
   *     or Kafka's {@code ApiException}, every part of the request gets that error. A {@code
   *     DisconnectException} ends the connection
   */
  CompletableFuture<R> handle(RequestContext context, Q request);
}
