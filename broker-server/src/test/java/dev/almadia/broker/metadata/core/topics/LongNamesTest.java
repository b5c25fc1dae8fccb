// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core.topics;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.almadia.broker.cluster.core.access.BindingPlanner;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Images;
import dev.almadia.broker.core.SafeText;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.internal.v1.MetadataCommand;
import dev.almadia.v1.AccessRole;
import dev.almadia.v1.Binding;
import dev.almadia.v1.CreateTopicRequest;
import dev.almadia.v1.Topic;
import java.util.List;
import org.junit.jupiter.api.Test;

class LongNamesTest {
  private final MetadataImage before = Images.upgraded(Images.formed(1), 2);
  private final MetadataImage after = Images.upgraded(before, 3);

  private static Decision<MetadataCommand> create(MetadataImage image, Topic.Builder topic) {
    var request = CreateTopicRequest.newBuilder().setTopic(topic.setPartitions(1)).build();
    return TopicCommands.create(image, request, Images.limits(10), 1);
  }

  private static Topic.Builder topic(int chars) {
    return Topic.newBuilder().setTopic("t".repeat(chars));
  }

  @Test
  void aTopicNameHasAtMost249Characters() {
    assertThat(create(after, topic(249)).isRefused()).isFalse();
    assertThat(create(after, topic(250)).error().message()).contains("1 to 249 characters");
  }

  @Test
  void aCommandWithALongTopicNameAppliesOnlyFromLevel3() {
    MetadataCommand command = create(after, topic(249)).value();

    assertThat(Images.apply(after, command).topics()).hasSize(1);
    assertThatThrownBy(() -> Images.apply(before, command))
        .hasMessageContaining("is no name of a topic");
  }

  @Test
  void idsCountInBytes() {
    String longest = "\u00e4".repeat(512);

    assertThat(GroupNames.isValid(longest)).isTrue();
    assertThat(GroupNames.isValid(longest + "g")).isFalse();
  }

  @Test
  void rolesCanNameWhatIsLong() {
    var owner = Binding.newBuilder().setPrincipal("cn:app").setRole(AccessRole.ACCESS_ROLE_OWNER);
    for (Binding binding :
        List.of(
            owner.clone().addTopicPatterns("t".repeat(249)).build(),
            owner.clone().addGroupPatterns("g".repeat(1_024)).build(),
            owner.clone().addProducerPatterns("p".repeat(1_024) + "*").build())) {
      assertThat(BindingPlanner.grant(after.access(), binding).isRefused()).isFalse();
    }
  }

  @Test
  void keysAndProducersKeepTheirLength() {
    assertThat(TopicNames.checkId("name", "k".repeat(200)).isRefused()).isFalse();
    assertThat(TopicNames.checkId("name", "k".repeat(201)).error().message()).contains("1 to 200");
  }

  @Test
  void messagesShowEveryTopicNameWhole() {
    String name = "t".repeat(TopicNames.CHARS_MAX);

    assertThat(SafeText.of(name)).isEqualTo(name);
  }
}
