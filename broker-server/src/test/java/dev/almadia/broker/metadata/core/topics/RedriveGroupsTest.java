// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core.topics;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class RedriveGroupsTest {
  @Test
  void eachOfTheLongestGroupsHasAValidReaderOfItsOwn() {
    String start = "\ud83d\ude00".repeat(255);

    assertThat(RedriveGroups.readerOf("jobs")).isEqualTo("jobs.redrive");
    assertThat(RedriveGroups.readerOf("g".repeat(GroupNames.BYTES_MAX - 8))).endsWith("g.redrive");
    assertThat(RedriveGroups.readerOf(start + "jobs"))
        .matches(GroupNames::isValid)
        .isNotEqualTo(RedriveGroups.readerOf(start + "mail"));
    var groups = new TreeSet<>(List.of("jobs", start + "jobs", start + "mail"));
    groups.forEach(group ->
        assertThat(RedriveGroups.groupOf(RedriveGroups.readerOf(group), groups)).contains(group));
    assertThat(RedriveGroups.groupOf("mail.redrive", groups)).isEmpty();
  }
}
