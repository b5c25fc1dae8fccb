// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.mirror;

import com.google.common.net.HostAndPort;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.MirrorCode;
import dev.almadia.broker.core.MirrorErrors;
import dev.almadia.broker.transport.grpc.Statuses;
import dev.almadia.raft.core.InvariantViolation;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.MetadataRequest;
import org.apache.kafka.common.requests.MetadataResponse;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Typed calls to a source, and the search for a broker that answers. Any thread. */
final class SourceCalls implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(SourceCalls.class);

  /**
   * Each attempt may take seconds, so a call tries only this many addresses. The next one goes on
   * from there.
   */
  private static final int ATTEMPTS_MAX = 5;

  private final SourceClient client;

  /** Rises with each failed attempt, so calls stay with a broker that answers. */
  private final AtomicInteger turn = new AtomicInteger();

  // Replaced by the client's thread with each metadata.
  private volatile List<String> brokers = List.of();

  SourceCalls(SourceClient client) {
    this.client = client;
  }

  static String addressOf(MetadataResponseData.MetadataResponseBroker broker) {
    return HostAndPort.fromParts(broker.host(), broker.port()).toString();
  }

  /** Turns whatever a nonsensical answer has thrown into a failure of the source. */
  static <T> CompletableFuture<T> guarded(CompletableFuture<T> future) {
    return future.exceptionallyCompose(thrown -> {
      Throwable cause = Statuses.unwrap(thrown);
      if (cause instanceof BrokerException || cause instanceof InvariantViolation) {
        return CompletableFuture.failedFuture(thrown);
      }
      LOG.debug("a source has sent a malformed answer", cause);
      return CompletableFuture.failedFuture(SourceClient.malformed());
    });
  }

  CompletableFuture<SourceClient.Reply> fetch(
      String address, boolean waits, AbstractRequest.Builder<?> request) {
    return client.call(address, waits, request);
  }

  <R> CompletableFuture<R> call(String address, AbstractRequest.Builder<?> request, Class<R> type) {
    return client.call(address, false, request).thenApply(reply -> type.cast(reply.response()));
  }

  /** Asks any broker. If none answers, the call fails as the first one did. */
  <R> CompletableFuture<R> callAny(AbstractRequest.Builder<?> request, Class<R> type) {
    return client
        .bootstrapServers()
        .thenCompose(bootstrap -> {
          List<String> all =
              Stream.concat(bootstrap.stream(), brokers.stream()).distinct().toList();
          return attempt(
              all, Math.min(ATTEMPTS_MAX, all.size()), address -> call(address, request, type));
        });
  }

  private <R> CompletableFuture<R> attempt(
      List<String> addresses, int left, Function<String, CompletableFuture<R>> call) {
    int mine = turn.get();
    return call.apply(addresses.get(Math.floorMod(mine, addresses.size())))
        .exceptionallyCompose(thrown -> {
          turn.compareAndSet(mine, mine + 1);
          CompletableFuture<R> failed = CompletableFuture.failedFuture(thrown);
          return left <= 1
              ? failed
              : attempt(addresses, left - 1, call).exceptionallyCompose(later -> failed);
        });
  }

  /** The metadata of some topics, or of all for null. It creates none. */
  CompletableFuture<MetadataResponseData> metadata(@Nullable Collection<String> topics) {
    return callAny(
            new MetadataRequest.Builder(topics == null ? null : List.copyOf(topics), false),
            MetadataResponse.class)
        .thenApply(response -> {
          if (response.data().brokers().isEmpty()) {
            // It knows no topics yet either, and they would look deleted.
            throw MirrorErrors.ofSource(
                MirrorCode.SOURCE_UNREACHABLE.note("the source's broker is still starting"));
          }
          brokers = response.data().brokers().stream().map(SourceCalls::addressOf).toList();
          return response.data();
        });
  }

  @Override
  public void close() {
    client.close();
  }
}
