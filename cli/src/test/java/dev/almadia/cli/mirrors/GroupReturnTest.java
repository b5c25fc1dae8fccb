// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.mirrors;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.v1.DescribeMirrorResponse;
import dev.almadia.v1.MirrorGroup;
import dev.almadia.v1.MirrorGroupState;
import dev.almadia.v1.MirrorTopic;
import dev.almadia.v1.MirrorTopicState;
import dev.almadia.v1.QueueGroup;
import dev.almadia.v1.QueueInfo;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class GroupReturnTest {
  private final DescribeMirrorResponse.Builder described = DescribeMirrorResponse.newBuilder();
  private final MirrorTopic.Builder topic =
      described
          .addTopicsBuilder()
          .setTopic("jobs")
          .setState(MirrorTopicState.MIRROR_TOPIC_STATE_FOLLOWING);
  private final MirrorGroup.Builder group =
      described
          .addGroupsBuilder()
          .setGroup("mail")
          .setQueue(true)
          .setState(MirrorGroupState.MIRROR_GROUP_STATE_READY);
  private final List<String> said = new ArrayList<>();

  @Test
  void aCopiedQueueReturnsOnceItHasMovedOrItsTopicIsPromoted() {
    described.getMirrorBuilder().setWhole(true);
    assertThat(returning()).isEmpty();
    group.setState(MirrorGroupState.MIRROR_GROUP_STATE_MOVED);
    assertThat(returning()).containsExactly("jobs");
    described.clearGroups();
    topic.setState(MirrorTopicState.MIRROR_TOPIC_STATE_PROMOTED);
    assertThat(returning()).containsExactly("jobs");
    assertThat(said).isEmpty();
  }

  @Test
  void aQueueThatTheMirrorDoesNotCopyIsNamedAndStays() {
    assertThat(returning()).isEmpty();
    topic.setState(MirrorTopicState.MIRROR_TOPIC_STATE_PROMOTED);
    assertThat(returning()).isEmpty();
    described.getMirrorBuilder().setWhole(true);
    group.setState(MirrorGroupState.MIRROR_GROUP_STATE_NOT_COPIED);
    assertThat(returning()).isEmpty();
    assertThat(said).hasSize(3).allMatch(line -> line.contains("'mail' does not return"));
  }

  private Set<String> returning() {
    var queue =
        QueueGroup.newBuilder().setGroup("mail").addQueues(QueueInfo.newBuilder().setTopic("jobs"));
    return GroupReturn.returningTopics(queue.build(), described.build(), said::add);
  }
}
