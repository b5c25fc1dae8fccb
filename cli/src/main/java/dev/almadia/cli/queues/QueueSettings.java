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
      description =
          "How long a worker keeps a job without renewing its lease; 1s to 1h (default 30s)")
  private @Nullable Integer leaseMs;

  @Option(
      names = "--max-deliveries",
      paramLabel = "N",
      description =
          "Give up a job after N attempts; 0 for no limit (default 5 with --dead-letter, else 0)")
  private @Nullable Integer maxDeliveries;

  @Option(
      names = "--backoff-min",
      paramLabel = "TIME",
      converter = MillisConverter.class,
      description = "Delay after the first nack; it doubles with each attempt (default 1s)")
  private @Nullable Integer backoffMinMs;

  @Option(
      names = "--backoff-max",
      paramLabel = "TIME",
      converter = MillisConverter.class,
      description = "Maximum delay after a nack; up to 7d (default 5m)")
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
          "Maximum jobs per partition that are leased, delayed or waiting for their key (default 10000)")
  private @Nullable Integer maxOpen;

  @Option(
      names = "--from",
      paramLabel = "POSITION",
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
