// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.core;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.almadia.broker.cluster.core.health.Obstacles;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Images;
import dev.almadia.broker.metadata.core.FormerDisk;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.internal.v1.ReplicaReport;
import dev.almadia.internal.v1.SegmentReport;
import dev.almadia.raft.core.config.GroupConfig;
import dev.almadia.raft.core.config.GroupConfigCodec;
import dev.almadia.raft.core.config.ReplicaId;
import dev.almadia.v1.DamagedRange;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class DiskNeedTest {
  private static final long GROUP = MetadataImage.FIRST_PARTITION_RAFT_GROUP;
  private static final GroupConfig THREE = GroupConfig.ofVoters(List.of(1, 2, 3));
  private static final ReplicaReport INTACT = replica(0, 9, THREE);
  private static final ReplicaReport DAMAGED =
      INTACT.toBuilder().addDamage(DamagedRange.newBuilder().setFirstIndex(4)).build();
  private static final ReplicaReport HELD =
      INTACT.toBuilder().setProblem("repaired").setHeld(true).build();

  private final MetadataImage image = Images.with(Images.formed(3), "t", 1, 3);

  @Test
  void aDiskIsNotNeededWhereTheOthersAreAMajority() {
    assertThat(need(replica(0, 9, THREE), replica(0, 9, THREE)).checkReplace(3))
        .isEqualTo(Decision.ok());
  }

  @Test
  void aReplicaThatStillCopiesTheLogIsNoPartOfAMajority() {
    GroupConfig copying = new GroupConfig(List.of(1, 2, 3), List.of(), List.of(ReplicaId.of(2, 1)));

    BrokerError refusal =
        need(replica(0, 9, copying), replica(1, 0, GroupConfig.UNKNOWN)).checkReplace(3).error();

    assertThat(refusal.message()).endsWith("needed for partition 0 of t");
    assertThat(Obstacles.ofRefusal(3, refusal).getHint())
        .endsWith("unsafe-recover --lost 3 --dry-run");
  }

  @Test
  void theNewestLogNamesTheMembersAndBothHalvesOfAJointConfigurationCount() {
    GroupConfig joint = new GroupConfig(List.of(1, 2, 3), List.of(1, 3), List.of());

    assertThat(need(replica(0, 8, THREE), replica(0, 9, joint)).neededFor()).isNotEmpty();
    assertThat(need(replica(0, 9, THREE), replica(0, 8, joint)).neededFor()).isEmpty();
  }

  @Test
  void aDamagedReplicaIsNoPartOfAMajority() {
    assertThat(
            need(
                    replica(0, 9, THREE),
                    replica(0, 9, THREE).toBuilder().setProblem("a hole").build())
                .neededFor())
        .isNotEmpty();
  }

  @Test
  void aWitnessCountsWithDamagedVotersButNotWithHeldOnes() {
    assertThat(witnesses(GROUP, INTACT, DAMAGED, DAMAGED)).containsExactly(1);
    assertThat(witnesses(GROUP, INTACT, HELD, DAMAGED)).isEmpty();
  }

  @Test
  void damagedReplicasDoNotVouchForEachOther() {
    ReplicaReport lacking =
        INTACT.toBuilder().setSegments(SegmentReport.newBuilder().setMissing(1)).build();

    assertThat(witnesses(GROUP, lacking, DAMAGED, DAMAGED)).isEmpty();
    assertThat(need(DAMAGED, DAMAGED).neededFor()).isEqualTo("partition 0 of t");
  }

  @Test
  void twoDamagedVotersOfTheMetadataDoNotRelyOnEachOthersVotes() {
    assertThat(witnesses(MetadataImage.METADATA_GROUP, INTACT, DAMAGED, DAMAGED)).isEmpty();
    assertThat(witnesses(MetadataImage.METADATA_GROUP, INTACT, DAMAGED, HELD)).containsExactly(1);
  }

  @Test
  void aReplacedMachineReturnsOnlyWithAReplicaThatIsNeeded() {
    FormerDisk spent = new FormerDisk(3, "old", new TreeMap<>(Map.of(0L, 3)));
    FormerDisk holding = new FormerDisk(3, "old", new TreeMap<>(Map.of(0L, 3, GROUP, 3)));

    assertThat(need(INTACT, HELD).checkReturn(holding, false, "new:1").isRefused()).isFalse();
    assertThat(need(INTACT, INTACT).checkReturn(holding, true, "new:1").isRefused()).isTrue();
    assertThat(need(INTACT, HELD).checkReturn(spent, true, "new:1").error().message())
        .contains("new:1");
  }

  private static List<Integer> witnesses(
      long id, ReplicaReport first, ReplicaReport second, ReplicaReport own) {
    return new OtherCopies(
            id, 3, Map.of(1, Map.of(id, first), 2, Map.of(id, second), 3, Map.of(id, own)))
        .witnesses();
  }

  @Test
  void aBrokerThatDoesNotAnswerIsToBeStartedFirst() {
    DiskNeed need =
        DiskNeed.of(image, 3, Map.of(1, held(replica(0, 9, THREE)), 3, held(replica(0, 9, THREE))));

    assertThat(need.neededFor()).startsWith("the metadata");
    assertThat(Obstacles.ofRefusal(3, need.checkReplace(3).error()).getHint())
        .startsWith("start broker 2; ");
  }

  private DiskNeed need(ReplicaReport first, ReplicaReport second) {
    return DiskNeed.of(image, 3, Map.of(1, held(first), 2, held(second)));
  }

  private static Map<Long, ReplicaReport> held(ReplicaReport partition) {
    return Map.of(MetadataImage.METADATA_GROUP, replica(0, 9, THREE), GROUP, partition);
  }

  private static ReplicaReport replica(int life, long lastIndex, GroupConfig config) {
    return ReplicaReport.newBuilder()
        .setLife(life)
        .setLastIndex(lastIndex)
        .setConfig(ByteString.copyFrom(GroupConfigCodec.encode(config)))
        .build();
  }
}
