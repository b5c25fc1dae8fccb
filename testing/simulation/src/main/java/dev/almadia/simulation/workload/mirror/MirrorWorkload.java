// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.mirror;

import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.mirror.MirrorSource;
import dev.almadia.internal.v1.KafkaDataServiceGrpc;
import dev.almadia.internal.v1.ResolveKafkaRequest;
import dev.almadia.simulation.cluster.SimCluster;
import dev.almadia.simulation.kernel.SimRandom;
import dev.almadia.simulation.workload.Caller;
import dev.almadia.simulation.workload.ClientWorld;
import dev.almadia.simulation.workload.Pace;
import dev.almadia.simulation.workload.Workload;
import dev.almadia.v1.CommitOffsetsRequest;
import dev.almadia.v1.CommittedOffset;
import dev.almadia.v1.GetCommittedOffsetsRequest;
import dev.almadia.v1.GroupServiceGrpc;
import dev.almadia.v1.MirrorServiceGrpc;
import dev.almadia.v1.PromoteTopicsRequest;
import dev.almadia.v1.TopicServiceGrpc;
import dev.almadia.v1.TrimPartitionRequest;
import dev.almadia.v1.VerifyMirrorRequest;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A mirror follows a {@link SourceModel}. Clients read its topics, try to write to them, and commit
 * offsets, while an operator promotes some: as planned, too early, or by force.
 */
public final class MirrorWorkload implements Workload {
  private static final String NAME = "old";
  private static final long PROMOTE_MILLIS = 8_000;

  private final CopySite site;
  private final SimRandom random;
  private final SourceModel source;
  private final CompletenessCheck completeness;

  /** The ends of the source's logs when their planned promotion was first asked for. */
  private final Map<SourceLog, Long> promisedEnds = new HashMap<>();

  /** The topics in which the second group was seen with its own offset. */
  private final Set<String> moved = new HashSet<>();

  /** The first group's offset that was last seen in each topic. */
  private final Map<String, Long> followed = new HashMap<>();

  private MirrorWorkload(CopySite site) {
    this.site = site;
    random = site.caller.random();
    source = site.source;
    source.losesRecords = random.chance(0.4);
    source.add("m-plain", SourceSettings.PLAIN);
    source.add("m-table", SourceSettings.TABLE);
    source.add("m-brief", SourceSettings.BRIEF);
    completeness = new CompletenessCheck(site, NAME);
  }

  /**
   * See {@link Workload.Kind#start}. The source is Kafka, so other workloads keep their local
   * settings.
   */
  public static @Nullable MirrorWorkload start(ClientWorld world, @Nullable SimCluster cluster) {
    return new MirrorWorkload(
            new CopySite(world, Objects.requireNonNull(cluster), List.of(MirrorSource.Kind.KAFKA)))
        .begin();
  }

  /**
   * As {@link #start}, with any kind of source, and with trims that other workloads on the same
   * topics would not expect.
   */
  public static @Nullable MirrorWorkload startAlone(
      ClientWorld world, @Nullable SimCluster cluster) {
    CopySite site =
        new CopySite(
            world,
            Objects.requireNonNull(cluster),
            List.of(MirrorSource.Kind.KAFKA, MirrorSource.Kind.ALMADIA, MirrorSource.Kind.ALMADIA));
    site.source.hasJobsAndSchemas = site.caller.random().chance(0.3);
    MirrorWorkload workload = new MirrorWorkload(site).begin();
    if (workload != null) {
      new Pace(site.caller, 50, workload::trimEarly).start();
    }
    return workload;
  }

  private @Nullable MirrorWorkload begin() {
    if (!site.begin(NAME)) {
      return null;
    }
    Caller caller = site.caller;
    new Pace(caller, 30, source::step).start();
    new Pace(caller, 150, () -> site.read(anyCopy())).start();
    new Pace(caller, 200, () -> site.write(anyCopy(), 1)).start();
    new Pace(caller, 500, this::useGroups).start();
    new Pace(caller, 2_000, completeness::sample).start();
    new Pace(caller, random.pick(List.of(3_000L, 8_000L, 30_000L)), () -> promote(anyTopic()))
        .start();
    return this;
  }

  public String anyTopic() {
    return random.pick(source.names());
  }

  /** Must be called before a client adds partitions to a promoted topic. */
  public void beforeGrowth(TopicImage topic) {
    site.beforeGrowth(topic);
  }

  private CopyLedger anyCopy() {
    return random.pick(site.copies());
  }

  /** Trims a partition whose topic is promoted, before its log knows that. It uses both ports. */
  private void trimEarly() {
    CopyLedger copy = anyCopy();
    if (copy.isPromoted() || site.topic(copy.topic).isMirrored()) {
      return;
    }
    if (random.chance(0.5)) {
      var request = ResolveKafkaRequest.newBuilder();
      request
          .addQueriesBuilder()
          .setGroupId(site.topic(copy.topic).partitions().get(copy.partition).raftGroupId())
          .setTrimBefore(copy.state.getCopiedOffset());
      site.call(
          KafkaDataServiceGrpc.getResolveKafkaMethod(),
          request.build(),
          CopySite.CALL_MILLIS,
          trimmed -> {});
    } else {
      var request =
          TrimPartitionRequest.newBuilder()
              .setTopic(copy.topic)
              .setPartition(copy.partition)
              .setBeforeOffset(copy.state.getCopiedOffset());
      site.call(
          TopicServiceGrpc.getTrimPartitionMethod(),
          request.build(),
          CopySite.CALL_MILLIS,
          trimmed -> {});
    }
  }

  private void useGroups() {
    CopyLedger copy = anyCopy();
    if (copy.partition == 0 && random.chance(0.1)) {
      var commit = CommitOffsetsRequest.newBuilder().setGroup(SourceModel.MOVES);
      commit
          .addOffsetsBuilder()
          .setOffset(copy.state.getCopiedOffset())
          .setNote(CopySite.OWN_NOTE)
          .getSourceBuilder()
          .setTopic(copy.topic);
      site.call(
          GroupServiceGrpc.getCommitOffsetsMethod(),
          commit.build(),
          CopySite.CALL_MILLIS,
          done -> {});
    }
    readOffsets(SourceModel.STAYS);
    readOffsets(SourceModel.MOVES);
  }

  private void readOffsets(String group) {
    boolean moves = group.equals(SourceModel.MOVES);
    Set<String> own = moves ? Set.copyOf(moved) : Set.of();
    site.call(
        GroupServiceGrpc.getGetCommittedOffsetsMethod(),
        GetCommittedOffsetsRequest.newBuilder().setGroup(group).build(),
        CopySite.CALL_MILLIS,
        answer -> {
          for (CommittedOffset offset : answer.getOffsetsList()) {
            CopyLedger copy =
                site.copies().stream()
                    .filter(one ->
                        one.partition == 0 && one.topic.equals(offset.getSource().getTopic()))
                    .findAny()
                    .orElseThrow();
            boolean isOwn = offset.getNote().equals(CopySite.OWN_NOTE);
            copy.demand(
                offset.getOffset() <= copy.state.getCopiedOffset(),
                "a copied offset never passes the copy",
                offset.getOffset());
            copy.demand(
                isOwn || !own.contains(copy.topic),
                "a copied offset never replaces a local one",
                offset.getOffset());
            if (isOwn) {
              moved.add(copy.topic);
            } else if (!moves) {
              followed.put(copy.topic, offset.getOffset());
            }
          }
        });
  }

  /** A planned promotion may find the source still written, or with a transaction that hangs. */
  public void promote(String name) {
    var request =
        PromoteTopicsRequest.newBuilder().setMirror(NAME).addTopics(name).setWaitMs(PROMOTE_MILLIS);
    if (random.chance(0.4)) {
      request.setForce(true).setSkipOffsets(random.pick(List.of(0, 0, 7)));
    } else {
      if (random.chance(0.8) && source.quiet.add(name) && random.chance(0.6)) {
        source.topic(name).logs.forEach(SourceLog::decideAll);
      }
      source.topic(name).logs.forEach(log -> promisedEnds.putIfAbsent(log, log.end()));
    }
    site.call(
        MirrorServiceGrpc.getPromoteTopicsMethod(),
        request.build(),
        2 * PROMOTE_MILLIS,
        promoted ->
            site.world.counts().add("promotion", request.getForce() ? "forced" : "planned"));
  }

  @Override
  public boolean settle(List<Integer> healthy) {
    source.heal();
    if (!site.await(
        "a healed mirror catches up",
        () -> readOffsets(SourceModel.STAYS),
        () -> source.names().stream().map(site::topic).allMatch(this::isSettled),
        () -> "the group has " + new TreeMap<>(followed))) {
      return false;
    }
    for (CopyLedger copy : site.copies()) {
      TopicImage topic = site.topic(copy.topic);
      if (copy.isPromoted() && !topic.origin().getForced() && !copy.source.wasTruncated) {
        long promised = promisedEnds.getOrDefault(copy.source, 0L);
        copy.demand(
            copy.state.getCopiedOffset() >= promised,
            "a planned promotion lacks nothing",
            "the source ended at " + promised);
      }
      if (follows(topic) && !copy.source.wasTruncated && !verify(copy)) {
        return false;
      }
    }
    return completeness.settle();
  }

  private boolean follows(TopicImage topic) {
    return topic.isMirrored()
        && source.topic(topic.name()).id.equals(topic.origin().getSourceUuid());
  }

  private boolean isSettled(TopicImage topic) {
    List<CopyLedger> known = site.copiesOf(topic.name());
    if (!follows(topic)) {
      return topic.isMirrored() || known.stream().allMatch(CopyLedger::isPromoted);
    }
    List<SourceLog> logs = source.topic(topic.name()).logs;
    boolean canGrow = site.canPlace(topic.replicationFactor());
    return known.size() == (canGrow ? logs.size() : topic.partitions().size())
        && known.stream()
            .allMatch(copy ->
                copy.state.getDiverged()
                    || (copy.state.getCopiedOffset() == copy.source.end()
                        && copy.log.startOffset() == copy.source.start))
        && (logs.get(0).wasTruncated
            || Objects.equals(
                followed.get(topic.name()),
                source.topic(topic.name()).offsetOf(SourceModel.STAYS)));
  }

  private boolean verify(CopyLedger copy) {
    var request =
        VerifyMirrorRequest.newBuilder()
            .setMirror(NAME)
            .setTopic(copy.topic)
            .setPartition(copy.partition);
    return site.await(
        "a healed mirror can be verified",
        () ->
            site.call(
                MirrorServiceGrpc.getVerifyMirrorMethod(),
                request.build(),
                CopySite.CALL_MILLIS,
                page -> {
                  copy.demand(
                      page.getDifference().isEmpty(),
                      "verify finds no difference in a whole copy",
                      page.getDifference());
                  request.setFromOffset(Math.max(request.getFromOffset(), page.getNextOffset()));
                }),
        () -> request.getFromOffset() >= copy.state.getCopiedOffset(),
        () -> copy);
  }
}
