// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.queues;

import dev.almadia.cli.common.CliException;
import dev.almadia.cli.consume.OffsetRange;
import dev.almadia.cli.text.Units;
import dev.almadia.v1.Position;
import dev.almadia.v1.QueueConfig;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;
import picocli.CommandLine.TypeConversionException;

/** The options that {@code queues create} and {@code alter} share. Filled in by picocli. */
final class QueueSettings {
  @Option(
      names = "--lease",
      paramLabel = "TIME",
      converter = MillisConverter.class,
      description = "How long a silent worker keeps a record; 1s to 1h (at first 30s)")
  private @Nullable Integer leaseMs;

  @Option(
      names = "--max-deliveries",
      paramLabel = "N",
      description =
          "A record is dead after N deliveries; 0 for no limit (at first 5 with --dead-letter, else 0)")
  private @Nullable Integer maxDeliveries;

  @Option(
      names = "--backoff-min",
      paramLabel = "TIME",
      converter = MillisConverter.class,
      description = "Wait after the first release; it doubles with each delivery (at first 1s)")
  private @Nullable Integer backoffMinMs;

  @Option(
      names = "--backoff-max",
      paramLabel = "TIME",
      converter = MillisConverter.class,
      description = "Longest wait after a release; up to 7d (at first 5m)")
  private @Nullable Integer backoffMaxMs;

  @Option(
      names = "--dead-letter",
      paramLabel = "TOPIC",
      description = "Copy dead records to this topic; without one, or with '', they are discarded")
  private @Nullable String deadLetterTopic;

  @Option(
      names = "--scheduled",
      negatable = true,
      description =
          "Hold each record until the time in its header almadia-deliver-at (ms since 1970)")
  private Boolean scheduled; // Null if not given. Picocli cannot negate an annotated type.

  @Option(
      names = "--max-open",
      paramLabel = "N",
      description =
          "Most records of a partition that are leased or wait for a time or key (at first 10000)")
  private @Nullable Integer maxOpen;

  @Option(
      names = "--from",
      paramLabel = "PLACE",
      description =
          "Where the group starts in new topics: start (default), end, -100 (offsets), @-1h")
  @Nullable String from;

  /** Has only the settings that were given. */
  QueueConfig.Builder config() {
    QueueConfig.Builder config = QueueConfig.newBuilder();
    Optional.ofNullable(leaseMs).ifPresent(config::setLeaseMs);
    Optional.ofNullable(maxDeliveries).ifPresent(config::setMaxDeliveries);
    Optional.ofNullable(backoffMinMs).ifPresent(config::setBackoffMinMs);
    Optional.ofNullable(backoffMaxMs).ifPresent(config::setBackoffMaxMs);
    Optional.ofNullable(deadLetterTopic).ifPresent(config::setDeadLetterTopic);
    Optional.ofNullable(scheduled).ifPresent(config::setScheduled);
    Optional.ofNullable(maxOpen).ifPresent(config::setMaxOpen);
    return config;
  }

  Position start() {
    return position("--from", from == null ? "start" : from);
  }

  static Position position(String option, String place) {
    OffsetRange range = OffsetRange.parse(place, Instant.now());
    if (range.to() != null || range.from().shift() != 0) {
      throw CliException.usage(
          option + " takes one position, such as start, end, 47, -100 or @-1h");
    }
    return range.from().position();
  }

  /** Reads a time that fits the API's 32 bits. The broker checks the narrower limits. */
  static final class MillisConverter implements ITypeConverter<Integer> {
    @Override
    public Integer convert(String value) {
      Duration time = new Units.TimeConverter().convert(value);
      if (time.compareTo(Duration.ofMillis(Integer.MAX_VALUE)) > 0) {
        throw new TypeConversionException("'" + value + "' is too long");
      }
      return (int) time.toMillis();
    }
  }
}
