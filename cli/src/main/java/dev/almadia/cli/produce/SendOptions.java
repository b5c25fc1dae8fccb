// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.produce;

import dev.almadia.cli.common.CliException;
import dev.almadia.cli.text.Units;
import dev.almadia.cli.topics.TopicConfigs;
import dev.almadia.client.ProducerOptions;
import dev.almadia.v1.Codec;
import java.nio.file.Path;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Options of {@code produce} that say how records are sent. Filled in by picocli. */
final class SendOptions {
  @Option(
      names = "--batch-bytes",
      paramLabel = "SIZE",
      converter = Units.SizeConverter.class,
      description = "Size of a batch (default 128KiB)")
  private long batchBytes = 128 << 10;

  @Option(
      names = "--compression",
      paramLabel = "CODEC",
      description = "Compress batches: gzip, lz4 or zstd (default none)")
  private String compression = "none";

  @Option(
      names = "--direct",
      description =
          "With --not-idempotent or --resend: send each batch directly to its partition's"
              + " leader, as the other modes always do")
  private boolean direct;

  @Option(
      names = "--acks",
      paramLabel = "FILE",
      description =
          "Write 'partition offset line' for each acknowledged record; --resume and --from-line append")
  private @Nullable Path acksFile;

  @Option(
      names = "--idempotent",
      paramLabel = "NAME",
      description = {
        "Store each record once, as by default, but under a producer name that no other"
            + " running producer uses. New records follow those of earlier runs, and the"
            + " first failure ends the command"
      })
  private @Nullable String name;

  @Option(
      names = "--resume",
      description =
          "With --idempotent and the input of an earlier run: skip the records that are"
              + " already stored. The last line of a file is sent only once it has a line end")
  private boolean resume;

  @Option(
      names = "--atomic",
      description = "Send the whole input as one batch to one partition, at most 10MiB")
  private boolean atomic;

  @Option(
      names = "--expect-offset",
      paramLabel = "N",
      description =
          "Like --atomic, but only if the first record gets this offset; otherwise"
              + " nothing is stored (exit 4)")
  private @Nullable Long expectedOffset;

  @Option(names = "--rate", paramLabel = "N", description = "Maximum records/s")
  private long rate;

  @Option(
      names = "--resend",
      description =
          "At least once: resend batches with unknown outcome, without sequence numbers;"
              + " they may be stored twice")
  private boolean resend;

  @Option(
      names = "--not-idempotent",
      description = "Never resend: report unanswered batches as unknown")
  private boolean notIdempotent;

  private Codec codec = Codec.CODEC_UNSPECIFIED;
  private boolean hasRecordIds;

  /** Throws a {@link CliException} if the options do not fit together. */
  void check(boolean givesRecordIds) {
    hasRecordIds = givesRecordIds;
    if (resume && name == null) {
      throw CliException.usage("--resume needs --idempotent NAME");
    }
    if (name != null && (resend || notIdempotent)) {
      throw CliException.usage(
          "--resend and --not-idempotent are for producers that are not --idempotent");
    }
    if (resend && notIdempotent) {
      throw CliException.usage("--resend and --not-idempotent exclude each other");
    }
    if (expectedOffset != null && (expectedOffset < 0 || name != null || resend)) {
      throw CliException.usage(
          "--expect-offset must not be negative, and is for producers that are neither"
              + " --idempotent nor --resend");
    }
    if (rate < 0) {
      throw CliException.usage("--rate may not be negative");
    }
    codec = TopicConfigs.codec(compression);
    var _ = base(name);
    if (batchBytes < 1 || batchBytes > 10 << 20) {
      throw CliException.usage("--batch-bytes must be from 1 to 10MiB");
    }
  }

  /** The producer name of the command line. */
  @Nullable String name() {
    return name;
  }

  boolean resumes() {
    return resume;
  }

  boolean isOneBatch() {
    return atomic || expectedOffset != null;
  }

  @Nullable Long expectedOffset() {
    return expectedOffset;
  }

  @Nullable Path acksFile() {
    return acksFile;
  }

  long batchBytes() {
    return batchBytes;
  }

  long rate() {
    return rate;
  }

  Codec codec() {
    return codec;
  }

  /** Whether the options leave it to the command to name the producer. */
  boolean allowsImportName() {
    return name == null && !isUnnumbered() && !isOneBatch();
  }

  /** Whether later runs may find more in a file. An import ends where its first run's file did. */
  boolean followsGrowth() {
    return name != null && !ImportNames.isOne(name);
  }

  private boolean isUnnumbered() {
    return resend || notIdempotent || (hasRecordIds && name == null);
  }

  ProducerOptions producerOptions(@Nullable String producerName, Duration delivery) {
    Duration ack =
        delivery.compareTo(Duration.ofSeconds(10)) < 0 ? delivery : Duration.ofSeconds(10);
    return base(producerName)
        .withBatchBytes((int) batchBytes)
        .withTimeouts(ack, delivery)
        .withCompression(codec);
  }

  private ProducerOptions base(@Nullable String producerName) {
    ProducerOptions options = ProducerOptions.defaults();
    if (isUnnumbered()) {
      // Of what has ids, the second copy is known: it may be sent again.
      return options.withoutIdempotence().withResend(!notIdempotent).withDirect(direct);
    }
    if (producerName == null) {
      return options;
    }
    try {
      return options.withProducerId(producerName);
    } catch (IllegalArgumentException e) {
      throw CliException.usage("--idempotent: " + e.getMessage());
    }
  }
}
