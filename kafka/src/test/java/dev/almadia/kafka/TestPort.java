// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka;

import dev.almadia.broker.config.Bound;
import dev.almadia.broker.config.BrokerConfig;
import dev.almadia.broker.config.Endpoint;
import dev.almadia.broker.config.KafkaConfig;
import dev.almadia.broker.config.MemoryBounds;
import dev.almadia.broker.core.Caller;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.metadata.core.access.Action;
import dev.almadia.broker.metadata.core.access.Actions;
import dev.almadia.broker.metadata.core.access.Passwords;
import dev.almadia.broker.metadata.core.features.FeatureLevels;
import dev.almadia.broker.security.CallRights;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.internal.v1.StoredPassword;
import dev.almadia.kafka.api.Api;
import dev.almadia.kafka.port.Charge;
import dev.almadia.kafka.port.KafkaPort;
import dev.almadia.kafka.port.PortHost;
import dev.almadia.kafka.port.PortLimits;
import dev.almadia.kafka.port.Refusal;
import dev.almadia.kafka.port.Session;
import dev.almadia.v1.Permission;
import dev.almadia.v1.ScramMechanism;
import io.grpc.Context;
import io.grpc.MethodDescriptor;
import io.netty.channel.Channel;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;

/**
 * The real port without a broker. It allows every resource whose name does not begin with "denied".
 */
public final class TestPort implements PortHost {
  /** A listener without a name on a free port. */
  public static final KafkaConfig.Listener LISTENER =
      new KafkaConfig.Listener(
          KafkaConfig.Listener.DEFAULT_NAME, new Endpoint("127.0.0.1", 0), null, false, false);

  public final Queue<Refusal.Reason> refusals = new ConcurrentLinkedQueue<>();

  public final AtomicInteger charges = new AtomicInteger();

  /** What the broker says when the port asks whether it serves. */
  public volatile Decision<Decision.Ok> serving = Decision.ok();

  /** Set to refuse every resource. */
  public volatile boolean isRevoked;

  /** What the quotas say about every request. */
  public volatile Charge charge = Charge.FREE;

  /** The caller of the connections that open from now on. */
  public volatile Caller nextCaller = Caller.ANONYMOUS;

  public static KafkaPort start(List<Api> apis) throws IOException {
    return new TestPort().start(apis, limits(64 << 20));
  }

  /** The limits of a broker, with so much memory. */
  public static PortLimits limits(long memoryBytes) {
    return limits(10_000, 0, memoryBytes + (64 << 20), 1000, 600);
  }

  /** Limits under which one principal stops reading at so many bytes. */
  public static PortLimits limits(
      int connections, int perAddress, long bytes, long tickMs, int idleTicks) {
    var bounds =
        Map.of(
            Bound.REQUESTS.setting().key(),
            2 * bytes,
            Bound.RESPONSES.setting().key(),
            bytes + bytes / 2);
    var memory = new MemoryBounds(1, new BrokerConfig.Memory(0, 0, 0, 0, 0, 0, 0, bounds));
    return new PortLimits(connections, perAddress, memory, 100 << 20, tickMs, idleTicks);
  }

  public KafkaPort start(List<Api> apis, PortLimits limits) throws IOException {
    var port = new KafkaPort("test-kafka", false, limits);
    port.listen(LISTENER).serve(this, apis);
    return port;
  }

  @Override
  public Session open(Channel channel) {
    return new OpenSession();
  }

  @Override
  public Decision<Decision.Ok> checkServing() {
    return serving;
  }

  @Override
  public boolean isCutOff() {
    return false;
  }

  @Override
  public boolean isNode(String clusterId, int nodeId) {
    return true;
  }

  @Override
  public void onAnswered(ApiKeys api, Errors error, long tookNanos) {}

  @Override
  public void onRefused(Refusal.Reason reason) {
    refusals.add(reason);
  }

  private final class OpenSession implements Session {
    private final Caller caller = nextCaller;
    private final Context.CancellableContext context = Context.ROOT.withCancellation();

    @Override
    public CallContext call() {
      return CallContext.current().in(context);
    }

    @Override
    public Caller caller() {
      return caller;
    }

    @Override
    public Decision<?> checkCaller(ApiKeys api) {
      return Decision.ok();
    }

    @Override
    public CallRights follow(CallRights check) {
      return check;
    }

    @Override
    public boolean needsCredentials() {
      return false;
    }

    @Override
    public boolean takesOnlyScram() {
      return false;
    }

    @Override
    public boolean isSecurityOff() {
      return false;
    }

    @Override
    public StoredPassword password(String user, ScramMechanism mechanism) {
      return Passwords.madeUp(user, mechanism, "cluster");
    }

    @Override
    public CompletableFuture<Long> endScram(StoredPassword password, boolean isProved) {
      return authenticate("", "wrong");
    }

    @Override
    public CompletableFuture<Long> authenticate(String user, String token) {
      return token.equals("secret")
          ? CompletableFuture.completedFuture(0L)
          : CompletableFuture.failedFuture(new SaslAuthenticationException("wrong"));
    }

    @Override
    public void admit(ApiKeys api, boolean isHandshake) {}

    @Override
    public boolean allows(ApiKeys api, Permission permission, String resource) {
      return resource == null || shows(Actions.of(permission), resource);
    }

    @Override
    public boolean shows(Action action, String resource) {
      return !isRevoked && !resource.startsWith("denied");
    }

    @Override
    public void auditChange(ApiKeys api, String resource) {}

    @Override
    public <Q, R> CompletableFuture<R> invoke(
        ApiKeys api, MethodDescriptor<Q, R> method, Q request) {
      throw new UnsupportedOperationException("there is no broker");
    }

    @Override
    public Charge beginCharge(ApiKeys api) {
      Charge begun = charge;
      charges.incrementAndGet();
      return begun;
    }

    @Override
    public void close() {
      context.cancel(null);
    }
  }

  @Override
  public int featureLevel() {
    return FeatureLevels.NEWEST;
  }
}
