// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.port;

import dev.almadia.broker.config.FairShares;
import dev.almadia.broker.core.Caller;
import dev.almadia.broker.metadata.core.access.Action;
import dev.almadia.broker.metadata.core.access.Actions;
import dev.almadia.broker.security.CallRights;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.kafka.api.KafkaErrors;
import dev.almadia.kafka.api.RequestContext;
import dev.almadia.v1.Permission;
import io.grpc.MethodDescriptor;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Supplier;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.requests.AbstractResponse;
import org.jspecify.annotations.Nullable;

/** A request and its response. The state belongs to the connection's event loop. */
final class Exchange implements RequestContext {
  /** These wait for records or for other members. */
  private static final Set<ApiKeys> LONG_POLLS =
      Set.of(ApiKeys.FETCH, ApiKeys.SHARE_FETCH, ApiKeys.JOIN_GROUP, ApiKeys.SYNC_GROUP);

  private final Connection connection;
  private final Session session;
  private final RequestParser.Parsed request;
  private final Set<Permission> permissions;
  private final Charge charge;
  private final FairShares.Holding responseMemory;
  private final long startNanos = System.nanoTime();
  private final CompletableFuture<Boolean> finished = new CompletableFuture<>();

  private final RequestRights rights;
  private final CallContext call;

  private boolean isAnswered;
  private @Nullable ResponseFrame response;
  private int responseBytes;

  Exchange(
      Connection connection,
      Session session,
      RequestParser.Parsed request,
      Set<Permission> permissions,
      Charge charge) {
    this.connection = connection;
    this.session = session;
    this.request = request;
    this.permissions = permissions;
    this.charge = charge;
    rights = new RequestRights(session, api());
    CallContext shared = session.call();
    call = shared.in(shared.context().withValue(CallRights.KEY, session.follow(rights)));
    responseMemory = connection.responses().open(session.caller().principal());
  }

  ApiKeys api() {
    return request.body().apiKey();
  }

  /**
   * The response that gives every part of the request this failure's error; null if none is
   * expected.
   */
  @Nullable ApiMessage responseTo(Throwable thrown) {
    AbstractResponse refusal = request.body().getErrorResponse(KafkaErrors.of(thrown).exception());
    return refusal == null ? null : refusal.data();
  }

  /** Whether it waits for a synced majority. Its handler keeps overlapping requests in order. */
  boolean isWrite() {
    return api() == ApiKeys.PRODUCE || api() == ApiKeys.OFFSET_COMMIT;
  }

  boolean isLarge() {
    return request.frameBytes() > LargeRequests.BYTES_MIN;
  }

  boolean isOversized() {
    return request.isOversized();
  }

  boolean expectsResponse() {
    return !(request.body().data() instanceof ProduceRequestData produce && produce.acks() == 0);
  }

  /**
   * Checks a long poll again, because access may have ended while it waits.
   *
   * @throws Refusal if it must get no response
   */
  void checkStillAllowed() {
    if (LONG_POLLS.contains(api()) && CallRights.check(call.context()).isRefused()) {
      throw new Refusal(Refusal.Reason.UNAUTHENTICATED, "access was revoked during a request");
    }
  }

  /** Encodes the response and charges it to the caller's quotas. */
  void encode(ApiMessage body) {
    int correlationId = request.header().correlationId();
    response = ResponseFrame.of(correlationId, body, version());
    responseBytes = response.unsentBytes();
    charge.onResponse(responseBytes);
    long throttleMs = charge.waitMs();
    if (throttleMs > 0) {
      Responses.setThrottle(body, throttleMs);
      response = ResponseFrame.of(correlationId, body, version());
    }
  }

  void setBareResponse(byte[] token) {
    response = ResponseFrame.bare(token);
  }

  void markAnswered() {
    isAnswered = true;
  }

  boolean isAnswered() {
    return isAnswered;
  }

  /** Null until it is answered, and if nothing is sent. */
  @Nullable ResponseFrame response() {
    return response;
  }

  long heldBytes() {
    return request.heapBytes();
  }

  int responseBytes() {
    return responseBytes;
  }

  /**
   * Counts the encoded response, unless it is small or the handler has reserved nearly all of it.
   */
  boolean tryHoldResponse() {
    int bytes = responseBytes - PortMemory.FREE_BYTES;
    return bytes <= 0
        || (bytes < connection.responses().limit()
            && responseMemory.trySet(Math.max(bytes, responseMemory.amount())));
  }

  @Override
  public FairShares.Holding responseMemory() {
    return responseMemory;
  }

  @Override
  public int withinReadQuota(int wantedBytes) {
    return Math.max(1, Math.min(wantedBytes, charge.readBytesMax()));
  }

  long ageNanos() {
    return System.nanoTime() - startNanos;
  }

  void finish() {
    charge.close();
    rights.forget();
    responseMemory.close();
    finished.complete(true);
  }

  @Override
  public short version() {
    return request.body().version();
  }

  @Override
  public String clientId() {
    return Objects.requireNonNullElse(request.header().clientId(), "");
  }

  @Override
  public String clientHost() {
    return connection.clientHost();
  }

  @Override
  public boolean takesFiles() {
    return connection.takesFiles();
  }

  @Override
  public boolean isSecurityOff() {
    return session.isSecurityOff();
  }

  @Override
  public Caller caller() {
    return session.caller();
  }

  @Override
  public boolean allows(Permission permission, String resource) {
    return rights.allows(declared(permission), resource);
  }

  @Override
  public boolean shows(Permission permission, String resource) {
    return shows(Actions.of(permission, Actions.KAFKA + api().name), resource);
  }

  @Override
  public boolean shows(Action action, String resource) {
    return session.shows(action, resource);
  }

  @Override
  public boolean allowsAny(Permission permission) {
    return rights.allows(declared(permission), null);
  }

  private Permission declared(Permission permission) {
    if (!permissions.contains(permission)) {
      throw new IllegalStateException(api() + " does not declare " + permission);
    }
    return permission;
  }

  @Override
  public void auditChange(String resource) {
    session.auditChange(api(), resource);
  }

  @Override
  public CallContext call() {
    return call;
  }

  @Override
  public <Q, R> CompletableFuture<R> invoke(MethodDescriptor<Q, R> method, Q message) {
    return session.invoke(api(), method, message);
  }

  @Override
  public ScheduledExecutorService executor() {
    return connection.executor();
  }

  @Override
  public <T> T connectionState(Class<T> type, Supplier<T> create) {
    return connection.state(type, create);
  }

  @Override
  public CompletionStage<?> finished() {
    return finished;
  }
}
