// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.released;

import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.internal.v1.MetadataCommand;
import dev.almadia.internal.v1.StoredMirror;
import dev.almadia.v1.MirrorOrigin;

/** Metadata commands about mirrors, stale ones among them. */
final class MirrorCommands {
  /** More than a cluster can have. */
  private static final int NAMES = 22;

  private MirrorCommands() {}

  static MetadataCommand.Builder any(
      CommandLog log, MetadataImage image, String topic, long revision) {
    MetadataCommand.Builder command = MetadataCommand.newBuilder();
    String name = name(log);
    switch (log.random.nextInt(10)) {
      case 0 ->
          command
              .getDeleteMirrorBuilder()
              .setMirror(name)
              .setDeleteTopics(log.random.nextBoolean());
      case 1, 2, 3, 4 ->
          command
              .getPutMirrorBuilder()
              .setRevision(
                  log.random.nextInt(5) == 0
                      ? log.random.nextInt(2)
                      : stored(image, name).getRevision())
              .getMirrorBuilder()
              .setMirror(name)
              .setSource("old")
              .setSourceClusterId("other")
              .addTopics(log.oneOf("t*", "!orders"))
              .setWhole(log.random.nextBoolean())
              .setBytesPerSecond(log.oneOf(0L, 1L << 20));
      default -> {
        var change =
            command
                .getSetTopicMirrorBuilder()
                .addTopicsBuilder()
                .setTopic(topic)
                .setExpectedRevision(revision)
                .setOrigin(origin(log, image));
        if (log.random.nextBoolean()) {
          change
              .getSettingsBuilder()
              .putLabels("team", "mail")
              .getConfigBuilder()
              .setRetentionTimeMs(-1);
        }
      }
    }
    return command;
  }

  /** Its mirror may not exist. */
  static MirrorOrigin.Builder origin(CommandLog log, MetadataImage image) {
    String name = name(log);
    return MirrorOrigin.newBuilder()
        .setMirror(name)
        .setMirrorId(log.random.nextInt(9) == 0 ? 1 : stored(image, name).getMirror().getMirrorId())
        .setSourceUuid(log.oneOf("", "uuid"))
        .setRevision(log.random.nextInt(2))
        .setPromoted(log.random.nextBoolean())
        .setPromotingUntilMs(log.oneOf(0L, log.timeMs() + 60_000))
        .setSkipOffsets(log.oneOf(0L, 100L))
        .setAdoptedMs(log.oneOf(0L, log.timeMs()))
        .setForced(log.random.nextBoolean())
        .setAllSettings(log.random.nextBoolean())
        .setUpstreamClusterIds(log.oneOf("", "other", "other,third"));
  }

  private static String name(CommandLog log) {
    return "m" + log.random.nextInt(NAMES);
  }

  private static StoredMirror stored(MetadataImage image, String name) {
    return image.mirrors().getOrDefault(name, StoredMirror.getDefaultInstance());
  }
}
