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
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.Topic;
import java.util.List;
import java.util.function.Function;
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

  private void assertNeedsLevel3(Function<MetadataImage, Decision<?>> check) {
    assertThat(check.apply(before).error().reason())
        .isEqualTo(ErrorReason.ERROR_REASON_FEATURE_NOT_ENABLED);
    assertThat(check.apply(before).error().message()).contains("feature level 3", "long-names");
    assertThat(check.apply(after).isRefused()).isFalse();
  }

  @Test
  void aTopicNameHas200CharactersBeforeLevel3And249FromThen() {
    assertThat(create(before, topic(200)).isRefused()).isFalse();
    assertNeedsLevel3(image -> create(image, topic(201)));
    assertNeedsLevel3(image -> create(image, topic(249)));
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

    assertThat(LongNames.checkGroup("g".repeat(255), before).isRefused()).isFalse();
    assertNeedsLevel3(image -> LongNames.checkGroup("\u00e4".repeat(128), image));
    assertNeedsLevel3(image -> LongNames.checkTransactionalId(longest, image));
    assertThat(GroupNames.isValid(longest)).isTrue();
    assertThat(GroupNames.isValid(longest + "g")).isFalse();
  }

  @Test
  void aRetentionGroupFollowsTheLevel() {
    Topic.Builder topic = topic(1);
    topic
        .getConfigBuilder()
        .setRetentionGroup("g".repeat(1_024))
        .setRetentionGroupMaxBytes(1 << 30);

    assertNeedsLevel3(image -> create(image, topic));
  }

  @Test
  void rolesCanNameWhatIsLongFromLevel3() {
    var owner = Binding.newBuilder().setPrincipal("cn:app").setRole(AccessRole.ACCESS_ROLE_OWNER);
    for (Binding binding :
        List.of(
            owner.clone().addTopicPatterns("t".repeat(249)).build(),
            owner.clone().addGroupPatterns("g".repeat(1_024)).build(),
            owner.clone().addProducerPatterns("p".repeat(1_024) + "*").build())) {
      assertNeedsLevel3(image ->
          BindingPlanner.grant(image.access(), binding)
              .then(change -> BindingPlanner.checkLevel(binding, image)));
    }
    Binding released = owner.addTopicPatterns("t".repeat(200) + "*").build();
    assertThat(BindingPlanner.checkLevel(released, before).isRefused()).isFalse();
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
