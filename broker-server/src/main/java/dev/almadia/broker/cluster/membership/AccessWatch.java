// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.membership;

import dev.almadia.broker.cluster.core.access.AccessFreshness;
import dev.almadia.broker.cluster.core.health.Obstacles;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.internal.v1.Obstacle;
import dev.almadia.raft.core.config.GroupConfig;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.v1.SecurityMode;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells whether this broker's permissions may be outdated, by the rules of {@link AccessFreshness}.
 * Any thread; the timer thread calls {@link #turn}.
 */
public final class AccessWatch {
  private static final Logger LOG = LoggerFactory.getLogger(AccessWatch.class);

  /** A majority of up to this many voters is all of them. */
  private static final int NEEDED_VOTERS_MAX = 2;

  private final BrokerContext broker;
  private final SecurityState security;
  private final AccessNews news;

  // Timer thread.
  private final AccessFreshness rules;
  private boolean hasWarned;

  // Written by the timer thread, read by any.
  private volatile AccessFreshness.Verdict verdict = AccessFreshness.Verdict.NONE;

  public AccessWatch(BrokerContext broker, SecurityState security, AccessNews news) {
    this.broker = broker;
    this.security = security;
    this.news = news;
    rules = new AccessFreshness(nowMs());
  }

  /** Applies the rules to what the peers have told since the last turn. */
  public void turn() {
    MetadataImage image = broker.image();
    if (image.access().mode() == SecurityMode.SECURITY_MODE_ENFORCED) {
      news.learn(image.access().revision());
    }
    boolean hasHeardPeer = news.takeHeard();
    verdict =
        rules.turn(
            nowMs(),
            new AccessFreshness.Facts(
                image.revision(),
                news.revision(),
                hasHeardPeer,
                security.isCurrent(),
                security.isEnforced(),
                image.brokers().size(),
                isNeededVoter()));
    log(security.isCurrent() ? obstacle() : null);
  }

  private long nowMs() {
    return TimeUnit.NANOSECONDS.toMillis(broker.nanoTime());
  }

  private boolean isNeededVoter() {
    GroupView view = broker.raft().view(MetadataImage.METADATA_GROUP);
    if (view == null) {
      return false;
    }
    GroupConfig config = view.config();
    return !config.isJoint()
        && config.voters().size() <= NEEDED_VOTERS_MAX
        && config.voters().contains(view.selfId());
  }

  private void log(@Nullable Obstacle obstacle) {
    if (obstacle != null && !hasWarned) {
      LOG.warn("{}; see 'almadia explain {}'", obstacle.getMessage(), obstacle.getCode());
    } else if (obstacle == null && hasWarned) {
      LOG.info("the permissions are current again; this broker serves clients");
    }
    hasWarned = obstacle != null;
  }

  /** Whether this broker must refuse clients. */
  public boolean isOutdated() {
    return verdict.isOutdated(broker.image().revision());
  }

  /** Whether this broker is known to lack a change of access, and its time to catch up is over. */
  public boolean isBehind() {
    return verdict.isBehind(broker.image().revision());
  }

  /**
   * The mode to act on. The change that a broker lacks may be the one that enforced security. A
   * broker that still replays, or has no certificates, keeps its mode: security may be off again,
   * and it must reach its peers to learn that.
   */
  public SecurityMode mode() {
    return isBehind() && security.isCurrent() && security.hasCerts()
        ? SecurityMode.SECURITY_MODE_ENFORCED
        : security.mode();
  }

  /** Why this broker refuses clients; null if its permissions are no reason. */
  public @Nullable Obstacle obstacle() {
    int self = broker.brokerId();
    if (verdict.isIsolated()) {
      return Obstacles.ofIsolation(
          self, broker.image().brokers().keySet().stream().filter(id -> id != self).toList());
    }
    return isBehind() ? Obstacles.ofMissedAccess(self) : null;
  }
}
