// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core.topics;

import com.google.common.primitives.Ints;
import dev.almadia.codec.kafka.KafkaCompression;
import dev.almadia.v1.Codec;
import dev.almadia.v1.TopicConfig;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Says which codecs a topic stores. Its setting {@code compression} allows them, and Kafka's {@code
 * compression.type} in its labels chooses one for Kafka's batches.
 */
public final class KafkaCodecs {
  private static final String PREFIX = TopicLabels.KAFKA_PREFIX + "compression.";

  /** The highest level of Zstandard whose window the brokers read. */
  private static final int ZSTD_LEVEL_MAX = 19;

  /** The codec in which a topic stores Kafka's batches, and its level. */
  public record Target(KafkaCompression codec, int level) {}

  private KafkaCodecs() {}

  /** Null if batches keep the producer's codec. The setting {@code compression} has precedence. */
  public static @Nullable Target targetOf(TopicConfig settings, Map<String, String> labels) {
    KafkaCompression codec = wanted(labels);
    if (codec == null || !isAllowed(settings, codec.codec())) {
      return null;
    }
    int level =
        switch (codec) {
          case NONE, SNAPPY -> 0;
          case GZIP -> level(labels, "gzip", codec, -1, 9);
          case LZ4 -> level(labels, "lz4", codec, 1, 17);
          case ZSTD -> level(labels, "zstd", codec, -131_072, ZSTD_LEVEL_MAX);
        };
    return new Target(codec, level);
  }

  /**
   * Whether {@code compression.type} names a codec that the setting {@code compression} refuses.
   */
  static boolean isExcluded(TopicConfig settings, Map<String, String> labels) {
    KafkaCompression codec = wanted(labels);
    return codec != null && !isAllowed(settings, codec.codec());
  }

  /**
   * Whether the setting {@code compression} lets the topic store a codec.
   *
   * @param codec CODEC_UNSPECIFIED for a plain batch
   */
  public static boolean isAllowed(TopicConfig settings, Codec codec) {
    return switch (settings.getCompression()) {
      case TOPIC_COMPRESSION_UNSPECIFIED, TOPIC_COMPRESSION_ANY -> true;
      case TOPIC_COMPRESSION_NONE -> codec == Codec.CODEC_UNSPECIFIED;
      case TOPIC_COMPRESSION_GZIP -> codec == Codec.CODEC_GZIP;
      case TOPIC_COMPRESSION_LZ4 -> codec == Codec.CODEC_LZ4;
      case TOPIC_COMPRESSION_ZSTD -> codec == Codec.CODEC_ZSTD;
      // A setting of a newer version: better refuse than store what it forbids.
      case UNRECOGNIZED -> false;
    };
  }

  private static @Nullable KafkaCompression wanted(Map<String, String> labels) {
    return switch (labels.getOrDefault(PREFIX + "type", "producer")) {
      case "uncompressed" -> KafkaCompression.NONE;
      case "gzip" -> KafkaCompression.GZIP;
      case "snappy" -> KafkaCompression.SNAPPY;
      case "lz4" -> KafkaCompression.LZ4;
      case "zstd" -> KafkaCompression.ZSTD;
      default -> null;
    };
  }

  /** A label can hold any text, so the level is brought into the codec's range. */
  private static int level(
      Map<String, String> labels, String name, KafkaCompression codec, int min, int max) {
    Integer level = Ints.tryParse(labels.getOrDefault(PREFIX + name + ".level", ""));
    return level == null ? codec.usualLevel() : Ints.constrainToRange(level, min, max);
  }
}
