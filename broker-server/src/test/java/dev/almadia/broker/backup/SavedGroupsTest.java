// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.core.Images;
import dev.almadia.internal.v1.Catalog;
import dev.almadia.internal.v1.CatalogGroup;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class SavedGroupsTest {
  private final List<CatalogGroup> groups =
      IntStream.range(0, 300).mapToObj(SavedGroupsTest::group).toList();

  @Test
  void manyOffsetsArePackedAndStayInLaterCatalogs() {
    Catalog catalog = CatalogContent.of(Images.brokers(1), saved(), 1, 0);

    List<CatalogGroup> read = new ArrayList<>();
    catalog.getPackedGroupsList().forEach(part -> read.addAll(SavedGroups.unpack(part)));
    read.addAll(catalog.getGroupsList());
    assertThat(read).isEqualTo(groups);
    assertThat(SavedGroups.countOf(catalog)).isEqualTo(groups.size());
    assertThat(catalog.getGroupsCount()).isLessThan(SavedGroups.PART_OFFSETS / 32);
  }

  @Test
  void equalOffsetsGiveAnEqualCatalogSoThatNoneIsWritten() {
    assertThat(saved()).isEqualTo(saved());
  }

  private Catalog saved() {
    SavedGroups saved = new SavedGroups();
    groups.forEach(saved::add);
    return saved.build();
  }

  private static CatalogGroup group(int number) {
    CatalogGroup.Builder group = CatalogGroup.newBuilder().setGroup("run-" + number);
    IntStream.range(0, 32)
        .forEach(
            n -> group.addOffsetsBuilder().setOffset(number).getSourceBuilder().setPartition(n));
    return group.build();
  }
}
