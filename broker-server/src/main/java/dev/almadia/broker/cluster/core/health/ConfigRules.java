// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.core.health;

import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.topics.UnmetConfigs;
import dev.almadia.v1.Finding;
import java.util.List;
import java.util.stream.Stream;

/** Names the Kafka configs that are set and not obeyed. */
public final class ConfigRules {
  private ConfigRules() {}

  public static List<Finding> apply(MetadataImage image) {
    FindingList found = new FindingList();
    Stream.concat(
            image.topics().values().stream().map(UnmetConfigs::of),
            image.queueGroups().values().stream().map(UnmetConfigs::of))
        .flatMap(List::stream)
        .forEach(unmet ->
            found.add("CONFIG_NOT_OBEYED", unmet.resource(), unmet.message(), unmet.hint()));
    return found.toList();
  }
}
