// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.queues;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.metadata.core.topics.GroupNames;
import dev.almadia.codec.text.RedriveCursor;
import java.util.List;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class RedriveCommandTest {
  @Test
  void eachOfTheLongestGroupsHasAValidReaderOfItsOwn() {
    String start = "\ud83d\ude00".repeat(255);

    assertThat(RedriveCursor.readerOf("jobs")).isEqualTo("jobs.redrive");
    assertThat(RedriveCursor.readerOf("g".repeat(GroupNames.BYTES_MAX - 8))).endsWith("g.redrive");
    assertThat(RedriveCursor.readerOf(start + "jobs"))
        .matches(GroupNames::isValid)
        .isNotEqualTo(RedriveCursor.readerOf(start + "mail"));
    var groups = new TreeSet<>(List.of("jobs", start + "jobs", start + "mail"));
    groups.forEach(group ->
        assertThat(RedriveCursor.groupOf(RedriveCursor.readerOf(group), groups)).contains(group));
    assertThat(RedriveCursor.groupOf("mail.redrive", groups)).isEmpty();
  }
}
