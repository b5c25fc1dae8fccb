// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.mirror;

import com.google.common.base.Strings;
import dev.almadia.broker.core.MirrorCode;
import dev.almadia.v1.MirrorNote;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.clients.ClientResponse;
import org.apache.kafka.clients.NetworkClient;
import org.apache.kafka.clients.RequestCompletionHandler;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.errors.AuthenticationException;
import org.apache.kafka.common.errors.SslAuthenticationException;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.MetadataRequest;
import org.apache.kafka.common.requests.MetadataResponse;
import org.jspecify.annotations.Nullable;

/**
 * One connection to a source's broker, with the calls that wait for it. Each new connection first
 * shows its cluster id, because an address can move to another cluster. The thread of {@link
 * SourceClient} only.
 */
final class SourceLink {
  /** Numbers the connections of all sources, so that none is taken for an earlier one. */
  private static final AtomicLong CONNECTIONS = new AtomicLong();

  private static final int CLUSTER_ID_CHARS_MAX = 128;

  /** Other brokers may share the quota, so a request can wait for several pauses. */
  private static final long PAUSES_AWAITED = 4;

  private static final int QUOTA_WAIT_MS_MAX = 120_000;

  private enum State {
    CLOSED,
    PROBING,
    CONNECTING,
    IDENTIFYING,
    OPEN
  }

  private final SourceNetwork network;
  private final NetworkClient client;
  private final Node node;
  private final String address;
  private final String clusterId;
  private final Queue<SourceClient.Call> waiting = new ArrayDeque<>();
  private State state = State.CLOSED;
  private long connection;
  private int quotaWaitMs;

  /** Why the last attempt failed. Calls get it at once until the next one may begin. */
  private @Nullable MirrorNote failure;

  /** An empty cluster id admits any cluster. */
  SourceLink(SourceNetwork network, Node node, String address, String clusterId) {
    this.network = network;
    this.client = network.client;
    this.node = node;
    this.address = address;
    this.clusterId = clusterId;
  }

  void add(SourceClient.Call call) {
    waiting.add(call);
  }

  /** How long a quota may delay a call, before it is sent and again on the source. */
  int quotaWaitMs() {
    return quotaWaitMs;
  }

  boolean hasWaitingCalls() {
    return !waiting.isEmpty();
  }

  /** Connects and sends, as far as that is possible now. */
  void advance(long nowMs) {
    waiting.removeIf(call -> call.done().isDone());
    Node current = state == State.PROBING ? SourceNetwork.probeOf(node) : node;
    if (state != State.CLOSED && client.connectionFailed(current)) {
      lost(current);
    }
    if (state == State.CLOSED && !waiting.isEmpty()) {
      connect(nowMs);
    } else if (state == State.PROBING && client.isReady(current, nowMs)) {
      client.close(current.idString());
      state = State.CONNECTING;
      client.ready(node, nowMs);
    } else if (state == State.CONNECTING && client.isReady(node, nowMs)) {
      state = State.IDENTIFYING;
      send(new MetadataRequest.Builder(List.of(), false), this::identify, nowMs);
    }
    while (state == State.OPEN && !waiting.isEmpty() && client.isReady(node, nowMs)) {
      SourceClient.Call call = waiting.remove();
      long number = connection;
      send(
          call.request(),
          response -> {
            if (response.hasResponse()) {
              long pauseMs = Math.max(0, response.responseBody().throttleTimeMs());
              quotaWaitMs = (int) Math.min(QUOTA_WAIT_MS_MAX, PAUSES_AWAITED * pauseMs);
              call.done().complete(new SourceClient.Reply(response.responseBody(), number));
            } else {
              call.fail(noAnswer(response));
            }
          },
          nowMs);
    }
  }

  private void connect(long nowMs) {
    Node first = network.needsProbes ? SourceNetwork.probeOf(node) : node;
    if (client.connectionDelay(first, nowMs) == 0 && client.connectionDelay(node, nowMs) == 0) {
      state = network.needsProbes ? State.PROBING : State.CONNECTING;
      client.ready(first, nowMs);
    } else if (failure != null) {
      fail(failure);
    }
  }

  private void send(
      AbstractRequest.Builder<?> request, RequestCompletionHandler handler, long nowMs) {
    client.send(
        client.newClientRequest(
            node.idString(), request, nowMs, true, SourceNetwork.REQUEST_MS + quotaWaitMs, handler),
        nowMs);
  }

  private void identify(ClientResponse response) {
    String found =
        response.responseBody() instanceof MetadataResponse metadata
            ? Strings.nullToEmpty(metadata.clusterId())
            : "";
    boolean isValid = !found.isEmpty() && found.length() <= CLUSTER_ID_CHARS_MAX;
    if (isValid && (clusterId.isEmpty() || clusterId.equals(found))) {
      state = State.OPEN;
      connection = CONNECTIONS.incrementAndGet();
      failure = null;
      return;
    }
    client.disconnect(node.idString());
    fail(
        isValid
            ? MirrorCode.SOURCE_REPLACED.note(
                address + " belongs to another cluster than the mirror's source")
            : MirrorCode.SOURCE_UNREACHABLE.note(
                address
                    + " speaks Kafka's protocol, but does not name its cluster; it may be starting, or need credentials (--source)"));
  }

  private void lost(Node current) {
    AuthenticationException refusal = client.authenticationException(current);
    if (refusal != null) {
      fail(
          MirrorCode.SOURCE_REFUSED.note(
              refusal instanceof SslAuthenticationException
                  ? "TLS with "
                      + address
                      + " failed; check the trust store, the names in its certificate, and whether it needs one from clients"
                  : address + " refuses the credentials or their mechanism"));
    } else if (state == State.OPEN) {
      state = State.CLOSED;
    } else {
      fail(
          MirrorCode.SOURCE_UNREACHABLE.note(
              "no Kafka broker answers at "
                  + address
                  + "; check the address, and whether it needs TLS (--source)"));
    }
  }

  private MirrorNote noAnswer(ClientResponse response) {
    return response.versionMismatch() != null
        ? MirrorCode.SOURCE_REFUSED.note(
            address
                + " does not know "
                + response.requestHeader().apiKey().name
                + " as Kafka 2.1 does")
        : MirrorCode.SOURCE_UNREACHABLE.note(
            "the connection to "
                + address
                + (response.wasTimedOut()
                    ? " timed out"
                    : " broke, or its response was above 32 MiB"));
  }

  private void fail(MirrorNote why) {
    state = State.CLOSED;
    failure = why;
    while (!waiting.isEmpty()) {
      waiting.remove().fail(why);
    }
  }
}
