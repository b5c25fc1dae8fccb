// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.server;

import dev.almadia.broker.metadata.core.ImageDiff;
import dev.almadia.broker.metadata.core.MetadataListener;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.topics.UnmetConfigs;
import dev.almadia.broker.metadata.core.topics.UnmetConfigs.Unmet;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs a Kafka config that is not obeyed once, when it is set. Shard thread of the metadata group.
 *
 * @param isServing false while a broker replays old changes, which it has logged before
 */
record UnmetConfigLog(BooleanSupplier isServing, Consumer<String> log) implements MetadataListener {
  private static final Logger LOG = LoggerFactory.getLogger(UnmetConfigLog.class);

  UnmetConfigLog(BooleanSupplier isServing) {
    this(isServing, LOG::warn);
  }

  @Override
  public void imageChanged(ImageDiff diff) {
    if (!isServing.getAsBoolean()) {
      return;
    }
    long known = diff.before().revision();
    for (var change : diff.topics()) {
      TopicImage former = change.before();
      TopicImage topic = change.after();
      if (topic != null && topic.revision() > known) {
        logNew(UnmetConfigs.of(topic), former == null ? List.of() : UnmetConfigs.of(former));
      }
    }
    for (var change : diff.queueGroups()) {
      var former = change.before();
      var group = change.after();
      if (group != null && group.getRevision() > known) {
        logNew(UnmetConfigs.of(group), former == null ? List.of() : UnmetConfigs.of(former));
      }
    }
  }

  private void logNew(List<Unmet> now, List<Unmet> known) {
    now.stream()
        .filter(unmet -> !known.contains(unmet))
        .forEach(unmet -> log.accept(unmet.message() + "; to clear this: " + unmet.hint()));
  }
}
