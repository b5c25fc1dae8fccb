// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.mirror;

import com.google.common.collect.Maps;
import dev.almadia.broker.mirror.MirrorSource;
import dev.almadia.simulation.kernel.SimRandom;
import dev.almadia.v1.Compaction;
import dev.almadia.v1.TopicConfig;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.ToLongFunction;

/** The settings of the source's topics, and which of them each kind of source shows. */
final class SourceSettings {
  /** The lowest limit on bytes that a topic can have. */
  static final int LIMIT_BYTES = 1 << 20;

  static final TopicConfig PLAIN =
      TopicConfig.newBuilder()
          .setMaxBatchBytes(LIMIT_BYTES)
          .setRetentionTimeMs(-1)
          .setRetentionBytes(-1)
          .setRetentionRecords(-1)
          .build();

  /** A mirror that applied this retention would lose records. */
  static final TopicConfig BRIEF = PLAIN.toBuilder().setRetentionTimeMs(1_000).build();

  static final TopicConfig TABLE =
      PLAIN.toBuilder()
          .setCompaction(Compaction.COMPACTION_ON)
          .setCompactionMinAgeMs(0)
          .setCompactionMaxAgeMs(1_000)
          .setCompactionDeletesMs(1_000)
          .build();

  private SourceSettings() {}

  /**
   * Only a source that shows its hold gets one: no mirror can keep to a hold that it cannot see.
   */
  static TopicConfig draw(SimRandom random, MirrorSource.Kind kind) {
    if (random.chance(0.25)) {
      return TABLE.toBuilder()
          .setCompactionDeletesMs(random.pick(List.of(1_000, 3_600_000)))
          .build();
    }
    TopicConfig.Builder config = (random.chance(0.3) ? BRIEF : PLAIN).toBuilder();
    if (random.chance(0.15)) {
      config.setRetentionBytes(LIMIT_BYTES);
    }
    if (kind == MirrorSource.Kind.ALMADIA && random.chance(0.6)) {
      config.setRetentionRecords(random.pick(List.of(20, 300)));
    }
    if (kind == MirrorSource.Kind.ALMADIA && random.chance(0.4)) {
      config
          .setRetentionGroup(SourceModel.STAYS)
          .setRetentionGroupMaxBytes(random.pick(List.of(-1, LIMIT_BYTES)));
    }
    // Another limit would excuse what the limit on bytes removes.
    return (config.getRetentionBytes() > 0
            ? config.setRetentionTimeMs(-1).setRetentionRecords(-1)
            : config)
        .build();
  }

  /** The settings that a mirror of such a source must copy. */
  static Map<String, String> shown(TopicConfig config, MirrorSource.Kind kind) {
    Map<String, Object> values = new TreeMap<>();
    values.put("batch", config.getMaxBatchBytes());
    values.put("time", config.getRetentionTimeMs());
    values.put("bytes", config.getRetentionBytes());
    if (config.getCompaction() == Compaction.COMPACTION_ON) {
      values.put("deletes", config.getCompactionDeletesMs());
    }
    if (kind == MirrorSource.Kind.ALMADIA) {
      values.put("records", config.getRetentionRecords());
      values.put("group", config.getRetentionGroup());
      values.put("group bytes", config.getRetentionGroupMaxBytes());
    }
    return Maps.transformValues(values, Object::toString);
  }

  /** Applies what Kafka's protocol has {@link #shown}. */
  static void apply(Map<String, String> values, TopicConfig.Builder config) {
    ToLongFunction<String> number =
        name -> Long.parseLong(Objects.requireNonNull(values.get(name)));
    if (values.containsKey("deletes")) {
      config.mergeFrom(TABLE).setCompactionDeletesMs(number.applyAsLong("deletes"));
    }
    config
        .setMaxBatchBytes(number.applyAsLong("batch"))
        .setRetentionTimeMs(number.applyAsLong("time"))
        .setRetentionBytes(number.applyAsLong("bytes"));
  }
}
