// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.mirror;

import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.mirror.MirrorSource;
import dev.almadia.simulation.cluster.SimCluster;
import dev.almadia.simulation.kernel.SimRandom;
import dev.almadia.simulation.workload.ClientWorld;
import dev.almadia.simulation.workload.Pace;
import dev.almadia.simulation.workload.Workload;
import dev.almadia.v1.DeleteMirrorRequest;
import dev.almadia.v1.Mirror;
import dev.almadia.v1.MirrorServiceGrpc;
import dev.almadia.v1.PromoteTopicsRequest;
import dev.almadia.v1.TopicConfig;
import dev.almadia.v1.UpdateMirrorRequest;
import io.grpc.MethodDescriptor;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * An operator moves all topics between a {@link SourceModel} and the simulated cluster, back and
 * forth. The moves begin under faults, and go on after them until the cluster has adopted its
 * topics twice.
 */
public final class FailoverWorkload implements Workload {
  private static final int RETURNS_MIN = 2;

  /** More than any limit on records. */
  private static final int SKIP_OFFSETS = 400;

  /** A little longer than the source's ends must stand. */
  private static final long PROMOTE_MILLIS = 6_500;

  /** The cluster goes through these in a circle. */
  private enum Phase {
    /** It creates a mirror, which adopts its topics or copies them anew. */
    FOLLOWING,
    PROMOTING,
    /** It takes writes, and then deletes the mirror. */
    SERVING,
    /** The model has taken over. Retention and compaction go on here. */
    AWAY
  }

  private final CopySite site;
  private final SourceModel source;
  private final SimRandom random;
  private CompletenessCheck completeness;
  private Phase phase = Phase.FOLLOWING;
  private long phaseEndMs;
  private int returns;
  private boolean isCalling;
  private boolean hasTriedAdoption = true;
  private String lastProblem = "";

  private FailoverWorkload(CopySite site) {
    this.site = site;
    source = site.source;
    random = site.caller.random();
    source.hasJobsAndSchemas = random.chance(0.5);
    completeness = new CompletenessCheck(site, mirror());
  }

  /** See {@link Workload.Kind#start}. */
  public static @Nullable FailoverWorkload start(ClientWorld world, @Nullable SimCluster cluster) {
    List<MirrorSource.Kind> kinds = new ArrayList<>(List.of(MirrorSource.Kind.KAFKA));
    kinds.addAll(Collections.nCopies(4, MirrorSource.Kind.ALMADIA));
    return new FailoverWorkload(new CopySite(world, Objects.requireNonNull(cluster), kinds))
        .begin();
  }

  private @Nullable FailoverWorkload begin() {
    for (String name : List.of("m-first", "m-second")) {
      source.add(name, SourceSettings.draw(random, source.kind));
    }
    RemovalCheck removals = new RemovalCheck(site);
    site.cluster
        .world()
        .invariants()
        .onCommit((raftGroupId, entry) -> {
          removals.committed(raftGroupId);
          checkSettings();
        });
    if (!site.begin(mirror())) {
      return null;
    }
    enter(Phase.FOLLOWING, random.between(0, 3_000));
    new Pace(site.caller, 200, this::step).start();
    return this;
  }

  /** Each mirror has another name, so that a late call does not reach the next one. */
  private String mirror() {
    return "site-" + returns;
  }

  private void enter(Phase next, long millis) {
    phase = next;
    phaseEndMs = source.clock.nowMs() + millis;
  }

  private boolean isDue() {
    return source.clock.nowMs() >= phaseEndMs;
  }

  private void step() {
    source.step();
    source.step();
    // Reads of the large records would take most of a run.
    List<CopyLedger> copies =
        site.copies().stream()
            .filter(copy -> copy.original.config.getRetentionBytes() < 0)
            .toList();
    if (!copies.isEmpty()) {
      site.read(random.pick(copies));
    }
    if (phase == Phase.FOLLOWING && random.chance(0.2)) {
      completeness.sample();
    }
    if (isCalling) {
      return;
    }
    switch (phase) {
      case FOLLOWING -> follow();
      case PROMOTING -> promote();
      case SERVING -> serve();
      case AWAY -> stayAway();
    }
  }

  /** The operator makes one call at a time, and then looks at the cluster again. */
  private <Q, R> void call(
      MethodDescriptor<Q, R> method, Q request, long millis, Runnable answered) {
    isCalling = true;
    site.call(
        method,
        request,
        millis,
        answer -> {
          isCalling = false;
          answered.run();
        },
        problem -> {
          isCalling = false;
          lastProblem = problem.toString();
        });
  }

  private boolean hasMirror() {
    return site.cluster.image().mirrors().containsKey(mirror());
  }

  private void follow() {
    var update =
        UpdateMirrorRequest.newBuilder().setMirror(Mirror.newBuilder().setMirror(mirror()));
    Optional<String> skipped =
        source.names().stream()
            .filter(
                name -> site.cluster.image().topic(name) != null && !site.topic(name).isMirrored())
            .findFirst();
    if (!hasMirror()) {
      call(
          MirrorServiceGrpc.getCreateMirrorMethod(),
          CopySite.creation(mirror()).setAdopt(true).build(),
          CopySite.CALL_MILLIS,
          () -> hasTriedAdoption = true);
    } else if (!hasTriedAdoption) {
      call(
          MirrorServiceGrpc.getUpdateMirrorMethod(),
          update.setAdopt(true).build(),
          CopySite.CALL_MILLIS,
          () -> hasTriedAdoption = true);
    } else if (skipped.isPresent()) {
      call(
          MirrorServiceGrpc.getUpdateMirrorMethod(),
          update.setCopyAnew(skipped.get()).build(),
          CopySite.CALL_MILLIS,
          () -> site.world.counts().add("mirrored topic", "copied anew"));
    } else if (isDue() && isFollowing()) {
      stopSource();
    }
  }

  private boolean isFollowing() {
    return allLogs(copy -> copy.state.getOn());
  }

  /** A forced promotion can come at any time. The model changes only its limit on batches. */
  private void checkSettings() {
    for (String name : source.names()) {
      TopicImage topic = site.cluster.image().topic(name);
      if (topic != null
          && topic.isMirrored()
          && topic.origin().getSourceUuid().equals(source.topic(name).id)
          && !fixedSettings(topic.config()).equals(fixedSettings(source.topic(name).config))) {
        site.world
            .responseChecks()
            .broken(
                "G18",
                "a topic has the source's settings from its adoption on",
                name + " has " + fixedSettings(topic.config()));
      }
    }
  }

  private Map<String, String> fixedSettings(TopicConfig config) {
    return SourceSettings.shown(config.toBuilder().clearMaxBatchBytes().build(), source.kind);
  }

  private boolean allLogs(Predicate<CopyLedger> holds) {
    return source.names().stream()
        .allMatch(name ->
            site.cluster.image().topic(name) != null
                && site.copiesOf(name).stream().filter(holds).count()
                    == site.topic(name).partitions().size());
  }

  /** A planned promotion gets one try, and may meet an open transaction of either kind. */
  private void stopSource() {
    source.quiet.addAll(source.names());
    enter(Phase.PROMOTING, 0);
    if (random.chance(0.3)) {
      if (random.chance(0.9)) {
        source.heal();
      }
      source.topic(random.pick(source.names())).hasStaged =
          source.kind == MirrorSource.Kind.ALMADIA && random.chance(0.2);
      call(
          MirrorServiceGrpc.getPromoteTopicsMethod(),
          promotion().setWaitMs(PROMOTE_MILLIS).build(),
          PROMOTE_MILLIS + CopySite.CALL_MILLIS,
          () -> {});
    }
  }

  private PromoteTopicsRequest.Builder promotion() {
    return PromoteTopicsRequest.newBuilder().setMirror(mirror()).setAll(true);
  }

  private void promote() {
    if (!allLogs(CopyLedger::isPromoted)) {
      source.isLost = true;
      call(
          MirrorServiceGrpc.getPromoteTopicsMethod(),
          promotion().setForce(true).setSkipOffsets(random.chance(0.7) ? SKIP_OFFSETS : 0).build(),
          CopySite.CALL_MILLIS,
          () -> {});
      return;
    }
    for (String name : source.names()) {
      boolean isForced = site.topic(name).origin().getForced();
      site.world.counts().add("promotion", isForced ? "forced" : "planned");
      if (!isForced) {
        completeness.checkPromoted(name);
      }
    }
    enter(Phase.SERVING, random.between(500, 2_500));
  }

  private void serve() {
    if (!isDue()) {
      site.write(random.pick(site.copies()), random.between(1, 12));
    } else if (hasMirror()) {
      call(
          MirrorServiceGrpc.getDeleteMirrorMethod(),
          DeleteMirrorRequest.newBuilder().setMirror(mirror()).build(),
          CopySite.CALL_MILLIS,
          () -> {});
    } else {
      source.names().forEach(this::takeOver);
      source.quiet.clear();
      source.heal();
      enter(Phase.AWAY, random.pick(List.of(0, 2_000)));
    }
  }

  /**
   * The model goes on as a standby of the cluster would. It may have more or fewer old records,
   * lack the newest ones, skip offsets, and have lifted its limits.
   */
  private void takeOver(String name) {
    ModelTopic old = source.topic(name);
    boolean keepsMore = !old.isCompacted() && random.chance(0.25);
    ModelTopic next = source.create(name, keepsMore ? SourceSettings.PLAIN : old.config);
    boolean isForced = source.kind == MirrorSource.Kind.ALMADIA && random.chance(0.5);
    for (CopyLedger copy : site.copiesOf(name)) {
      long start = keepsMore ? copy.copiedStart : copy.log.startOffset();
      long end = copy.log.records().endOffset();
      long lost = isForced && random.chance(0.15) ? random.between(1, 5) : 0;
      SourceLog log = source.grow(next);
      log.inherit(
          copy.log.records(), random.chance(0.2) ? random.between(start, end) : start, end - lost);
      log.skipped.or(copy.skipped().get(0, (int) log.end()));
      if (isForced) {
        log.skip(SKIP_OFFSETS);
      }
      if (next.isCompacted()) {
        log.deleteKeys();
      }
    }
    next.heldFrom = old.heldFrom;
    for (String group : old.commits.keySet()) {
      Long offset = old.offsetOf(group);
      boolean isDeleted = group.equals(SourceModel.LEAVES) && random.chance(0.5);
      source.commit(
          next,
          group,
          offset == null || isDeleted ? null : Math.min(offset, next.logs.get(0).end()));
    }
  }

  private void stayAway() {
    if (isDue()) {
      source.topics.values().stream()
          .filter(ModelTopic::isCompacted)
          .forEach(topic ->
              topic.logs.forEach(
                  log -> log.removeTombstones(2 * topic.config.getCompactionDeletesMs())));
      returns++;
      hasTriedAdoption = false;
      completeness = new CompletenessCheck(site, mirror());
      enter(Phase.FOLLOWING, random.between(500, 3_000));
    }
  }

  @Override
  public boolean settle(List<Integer> healthy) {
    boolean canCopyAnew = site.canPlace(Math.min(3, site.cluster.world().options().brokers()));
    if (!site.await(
        "a healed cluster fails over and back",
        this::step,
        () ->
            phase == Phase.FOLLOWING
                && hasTriedAdoption
                && !isCalling
                && (!canCopyAnew || (returns >= RETURNS_MIN && isFollowing())),
        () -> mirror() + " is " + phase + "; " + lastProblem)) {
      return false;
    }
    source.heal();
    return completeness.settle();
  }
}
