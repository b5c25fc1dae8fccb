// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import io.grpc.CallCredentials;
import io.grpc.Metadata;
import io.grpc.Status;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * Adds the token to calls. Concurrent calls share one lookup, so a source that hangs blocks only
 * one thread. Thread-safe.
 */
final class BearerCredentials extends CallCredentials {
  /** Begins the description of each failure. */
  static final String FAILURE = "no token: ";

  private static final Metadata.Key<String> AUTHORIZATION =
      Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER);

  private final TokenSource source;
  private final Duration timeout;
  private @Nullable CompletableFuture<String> running;

  BearerCredentials(TokenSource source, Duration timeout) {
    this.source = source;
    this.timeout = timeout;
  }

  @Override
  public void applyRequestMetadata(
      RequestInfo request, Executor executor, MetadataApplier applier) {
    var unused =
        lookup(executor)
            .whenComplete((token, error) -> {
              if (error != null) {
                applier.fail(statusOf(error));
                return;
              }
              Metadata headers = new Metadata();
              headers.put(AUTHORIZATION, "Bearer " + token);
              applier.apply(headers);
            });
  }

  private synchronized CompletableFuture<String> lookup(Executor executor) {
    if (running == null) {
      CompletableFuture<String> token = new CompletableFuture<>();
      executor.execute(() -> ask(token));
      running = token.orTimeout(timeout.toMillis(), TimeUnit.MILLISECONDS);
    }
    return running;
  }

  private void ask(CompletableFuture<String> token) {
    try {
      token.complete(fromSource());
    } catch (IOException | RuntimeException e) {
      token.completeExceptionally(e);
    }
  }

  private String fromSource() throws IOException {
    try {
      return Tokens.parse(source.token(), "the token");
    } finally {
      synchronized (this) {
        running = null;
      }
    }
  }

  private static Status statusOf(Throwable error) {
    if (error instanceof TimeoutException) {
      return Status.UNAVAILABLE.withDescription(FAILURE + "its source does not answer");
    }
    Status status = error instanceof IOException ? Status.UNAVAILABLE : Status.UNAUTHENTICATED;
    return status.withDescription(FAILURE + error.getMessage()).withCause(error);
  }
}
