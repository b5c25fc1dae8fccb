// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.server;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.cluster.ControlContext;
import dev.almadia.broker.cluster.membership.RepairNote;
import dev.almadia.broker.config.MemoryBounds;
import dev.almadia.broker.config.ObjectStoreConfig;
import dev.almadia.broker.coordinator.CoordinatorCapacities;
import dev.almadia.broker.coordinator.CoordinatorMachines;
import dev.almadia.broker.core.Commands;
import dev.almadia.broker.core.RandomHistory;
import dev.almadia.broker.metadata.core.ImageDiff;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.MetadataImages;
import dev.almadia.broker.metadata.core.PartitionImage;
import dev.almadia.broker.partition.core.segment.SegmentLimits;
import dev.almadia.broker.partition.log.LocalPartitions;
import dev.almadia.broker.partition.log.LocalSegments;
import dev.almadia.broker.partition.tier.Bucket;
import dev.almadia.broker.routing.BrokerIdentity;
import dev.almadia.broker.routing.LeaderCache;
import dev.almadia.internal.v1.BrokerRegistration;
import dev.almadia.internal.v1.InitCluster;
import dev.almadia.internal.v1.MetadataCommand;
import dev.almadia.raft.core.config.GroupConfig;
import dev.almadia.raft.core.config.MemberTarget;
import dev.almadia.raft.core.log.RestoredLog;
import dev.almadia.raft.shard.GroupSpec;
import dev.almadia.raft.shard.RaftGroups;
import dev.almadia.raft.store.RestoredGroup;
import dev.almadia.storage.SegmentFiles;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PartitionManagerTest {
  private final List<Long> targeted = new ArrayList<>();
  private final Map<Long, Integer> opened = new TreeMap<>();
  private final Map<Long, MemberTarget> targets = new TreeMap<>();
  private final PartitionManager manager = newManager();
  private MetadataImage image = MetadataImage.EMPTY;

  @Test
  void aReplayVisitsEachPartitionOnceAndNotOncePerCommand() {
    long first = MetadataImage.FIRST_PARTITION_RAFT_GROUP;
    List<Long> raftGroups = LongStream.range(first, first + 20).boxed().toList();
    RestoredLog log = RestoredLog.empty(1, GroupConfig.ofVoters(List.of(1)));
    manager.openRestored(
        raftGroups.stream().map(raftGroup -> new RestoredGroup(raftGroup, log)).toList(), false);

    replay(MetadataCommand.newBuilder().setInitCluster(InitCluster.newBuilder().setClusterId("c")));
    replay(
        MetadataCommand.newBuilder()
            .setRegisterBroker(
                BrokerRegistration.newBuilder()
                    .setBrokerId(1)
                    .setIncarnation("i1")
                    .setEndpoint("one:1")
                    .setInternalEndpoint("one:2")));
    raftGroups.forEach(raftGroup -> replay(Commands.create("t" + raftGroup, List.of(1))));

    assertThat(targeted).isEqualTo(raftGroups);
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8})
  void followingTheChangesLeavesTheReplicasThatTheWholeImageNames(long seed) {
    manager.openRestored(List.of(), true);
    RandomHistory history = new RandomHistory(seed);
    for (int step = 0; step < 500; step++) {
      MetadataImage before = image;
      image = history.next();
      manager.imageChanged(ImageDiff.between(before, image));

      Map<Long, Integer> wanted = new TreeMap<>();
      for (var placed : image.partitionsByRaftGroup().values()) {
        PartitionImage partition = placed.partition();
        if (partition.replicaOn(1) != 0) {
          wanted.put(partition.raftGroupId(), partition.replicaOn(1));
          assertThat(targets.get(partition.raftGroupId()))
              .isEqualTo(
                  new MemberTarget(partition.targetRevision(), partition.target(), List.of()));
        }
      }
      assertThat(opened).isEqualTo(wanted);
    }
  }

  private void replay(MetadataCommand.Builder command) {
    MetadataImage before = image;
    image = MetadataImages.apply(before, before.revision() + 1, command.build()).image();
    manager.imageChanged(ImageDiff.between(before, image));
  }

  private static LocalSegments noSegments(ControlContext broker) {
    SegmentFiles files =
        (SegmentFiles)
            Proxy.newProxyInstance(
                SegmentFiles.class.getClassLoader(),
                new Class<?>[] {SegmentFiles.class},
                (proxy, method, args) -> Map.of());
    Bucket bucket = new Bucket(broker, null, ObjectStoreConfig.in(Path.of("unused")));
    return new LocalSegments(broker, files, SegmentLimits.DEFAULT, bucket);
  }

  /** Broker 1, whose Raft groups only note their replicas and targets. */
  private PartitionManager newManager() {
    ControlContext broker =
        (ControlContext)
            Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {ControlContext.class, BrokerIdentity.class, RaftGroups.class},
                (proxy, method, args) ->
                    switch (method.getName()) {
                      case "identity", "raft" -> proxy;
                      case "brokerId" -> 1;
                      case "image" -> image;
                      case "nanoTime" -> 0L;
                      case "memory" -> MemoryBounds.detached();
                      case "incarnation" -> "i1";
                      case "meters" -> new SimpleMeterRegistry();
                      case "setTarget" -> {
                        targets.put((Long) args[0], (MemberTarget) args[1]);
                        yield targeted.add((Long) args[0]);
                      }
                      case "open" -> {
                        GroupSpec spec = (GroupSpec) args[0];
                        assertThat(opened.put(spec.groupId(), spec.selfId())).isNull();
                        yield null;
                      }
                      case "close" -> {
                        assertThat(opened.remove((Long) args[0])).isNotNull();
                        yield null;
                      }
                      case "replicaId" -> 0;
                      case "setSynced", "note" -> null;
                      default -> throw new UnsupportedOperationException(method.getName());
                    });
    LocalPartitions partitions =
        new LocalPartitions(
            broker,
            new LocalPartitions.Parts(null, noSegments(broker), null, null, view -> {}, () -> true),
            new LocalPartitions.Limits(1, 1));
    return new PartitionManager(
        broker,
        partitions,
        new CoordinatorMachines(view -> {}, new CoordinatorCapacities(MemoryBounds.detached())),
        new LeaderCache(),
        new RepairNote(broker.identity()));
  }
}
