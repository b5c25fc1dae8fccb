// SPDX-License-Identifier: Apache-2.0
package dev.almadia.raft.core.config;

import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Computes the next configuration on the way to a target membership. It is a pure function.
 *
 * <pre>
 *   {1,2,3}  --learners-->  {1,2,3} +4  --caught up-->  {1,2,4} and {1,2,3}  --committed-->  {1,2,4}
 *                                                          \--target is another one--->  {1,2,3}
 * </pre>
 *
 * <p><b>Why two leaders cannot decide independently.</b> Let c be the newest committed
 * configuration.
 *
 * <ul>
 *   <li>c is simple. Its successor has the same voters (only learners differ), or is joint with
 *       outgoing = c.voters. Rolling back an uncommitted joint configuration gives c.voters again.
 *       Every quorum of these contains a majority of c.voters, so any two intersect.
 *   <li>c is joint. Its successor is c.voters or c.outgoing, whose majorities need not intersect.
 *       But only a leader that has committed an entry of its own term t in c appends a successor. A
 *       majority of both halves then has an entry of term t and is in term t or later. An earlier
 *       leader with the other successor can neither commit (its term is too low) nor be elected
 *       again (its log is too old). The later leader wins.
 *   <li>Rolling back an uncommitted joint configuration also requires a commit in the leader's own
 *       term. That leader has then appended the joint entry itself. No other replica can know it to
 *       be committed without committing in a later term, so none has completed the change. A leader
 *       that inherited the entry must not roll back: its predecessor may have committed it and
 *       completed the change. A replica with that last entry could be elected by the new voters
 *       alone, while this leader commits with the outgoing voters alone.
 * </ul>
 *
 * <p>The leader must also make one change at a time. Except for a rollback, it appends a
 * configuration only when the previous one is committed.
 */
public final class ConfigChanger {
  private ConfigChanger() {}

  /**
   * The next configuration, or null if nothing can be done now.
   *
   * @param config in force, of a leader that has committed an entry of its own term
   * @param isCommitted whether the entry of {@code config} is committed
   * @param target ignored if it is older than the configuration's, or has barred replicas
   * @param isCaughtUp whether a member is heard and lacks so little that it may vote; the leader
   *     itself is
   */
  public static @Nullable GroupConfig next(
      GroupConfig config, boolean isCommitted, MemberTarget target, IntPredicate isCaughtUp) {
    if (target.version() < config.targetVersion()
        || config.isAt(target)
        || wantsBarred(target, config)) {
      return null;
    }
    if (config.isJoint()) {
      return leave(config, isCommitted, target);
    }
    if (!isCommitted) {
      return null;
    }
    List<Integer> missing = without(target.voters(), config.voters());
    List<Integer> learners = without(union(target.learners(), missing), config.voters());
    boolean isSameVoters = config.voters().equals(target.voters());
    if (isSameVoters || !config.learners().equals(learners)) {
      return next(config, target, config.voters(), List.of(), learners);
    }
    if (!missing.stream().allMatch(isCaughtUp::test)
        || 2 * target.voters().stream().filter(isCaughtUp::test).count()
            <= target.voters().size()) {
      // The joint configuration needs a majority of the new voters too. Without one, the group
      // could commit nothing more.
      return null;
    }
    List<Integer> others = without(config.learners(), target.voters());
    return next(config, target, target.voters(), config.voters(), others);
  }

  /** A demoted voter stays as a learner if the target says so, which keeps its progress. */
  private static @Nullable GroupConfig leave(
      GroupConfig config, boolean isCommitted, MemberTarget target) {
    List<Integer> voters;
    if (target.voters().equals(config.outgoing())) {
      voters = config.outgoing();
    } else if (isCommitted) {
      voters = config.voters();
    } else if (!target.voters().equals(config.voters())) {
      // Rolls back, because the target has changed and the new voters may be lost for good.
      voters = config.outgoing();
    } else {
      return null;
    }
    List<Integer> others = without(union(config.voters(), config.outgoing()), voters);
    List<Integer> demoted = new ArrayList<>(target.learners());
    demoted.retainAll(others);
    return next(config, target, voters, List.of(), union(config.learners(), demoted));
  }

  /** Barred replicas stay barred. */
  private static GroupConfig next(
      GroupConfig before,
      MemberTarget target,
      List<Integer> voters,
      List<Integer> outgoing,
      List<Integer> learners) {
    return new GroupConfig(voters, outgoing, learners, target.version(), before.barred());
  }

  private static boolean wantsBarred(MemberTarget target, GroupConfig config) {
    return config.barred().stream()
        .anyMatch(id -> target.voters().contains(id) || target.learners().contains(id));
  }

  private static List<Integer> union(List<Integer> one, List<Integer> other) {
    TreeSet<Integer> all = new TreeSet<>(one);
    all.addAll(other);
    return List.copyOf(all);
  }

  private static List<Integer> without(List<Integer> some, List<Integer> others) {
    List<Integer> left = new ArrayList<>(some);
    left.removeAll(others);
    return left;
  }
}
