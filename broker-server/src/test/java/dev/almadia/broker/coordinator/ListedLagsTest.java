// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Strings;
import dev.almadia.broker.metadata.core.frozen.FrozenLimits;
import dev.almadia.broker.metadata.core.topics.GroupNames;
import dev.almadia.broker.transport.grpc.GrpcServers;
import dev.almadia.internal.v1.ReadGroupsResponse;
import dev.almadia.v1.LagSummary;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class ListedLagsTest {
  private final ReadGroupsResponse.Builder listing = ReadGroupsResponse.newBuilder();

  private void add(String name, long records) {
    listing.addGroupsBuilder().setGroup(name).getKafkaBuilder().setProtocolType("t".repeat(255));
    listing.putLagsByPlace(
        listing.getGroupsCount() - 1, LagSummary.newBuilder().setRecords(records).build());
  }

  @Test
  @Tag("integration")
  void aFullCoordinatorWithTheLongestNamesFitsIntoOneMessage() {
    for (int i = 0; i < FrozenLimits.GROUPS_OF_COORDINATOR_MAX; i++) {
      add(Strings.padStart("" + i, GroupNames.BYTES_MAX, 'g'), i);
    }

    assertThat(listing.build().getSerializedSize())
        .isLessThan(GrpcServers.INTERNAL_MESSAGE_BYTES_MAX);
    assertThat(ListedLags.of(listing.build()).get(listing.getGroups(7).getGroup()).getRecords())
        .isEqualTo(7);
  }

  @Test
  void lagsAreFoundByNameAndByPlace() {
    add("billing", 1);
    listing.putLags("audit", LagSummary.newBuilder().setRecords(2).build());

    assertThat(ListedLags.of(listing.build())).containsOnlyKeys("billing", "audit");
  }
}
