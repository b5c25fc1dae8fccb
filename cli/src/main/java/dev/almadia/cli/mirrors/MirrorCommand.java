// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.mirrors;

import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.ClientCommand;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.kafka.mirror.ClientSettings;
import dev.almadia.v1.DescribeMirrorRequest;
import dev.almadia.v1.DescribeMirrorResponse;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Parameters;

/** A command about one mirror. */
abstract class MirrorCommand extends ClientCommand {
  /** Brokers wait for the source, and a new mirror may create thousands of topics. */
  private static final Duration SOURCE_TIMEOUT = Duration.ofMinutes(2);

  private static final Duration TIMEOUT = Duration.ofSeconds(15);

  @Parameters(index = "0", paramLabel = "MIRROR", description = "Name of the mirror")
  String name = "";

  /** Reads the file of --command-config. */
  static Map<String, String> readSettings(@Nullable Path file) {
    try {
      return file == null ? Map.of() : ClientSettings.read(file);
    } catch (IOException e) {
      throw CliException.usage(String.valueOf(e.getMessage()));
    }
  }

  final AlmadiaClient connect() {
    return global.connect(global.timeoutOr(TIMEOUT));
  }

  /**
   * Connects for calls that wait for the source. A cluster that is down is still found out soon.
   */
  final AlmadiaClient connectForSource() {
    try (AlmadiaClient client = connect()) {
      var _ = client.mirrors().list();
    }
    return global.connect(global.timeoutOr(SOURCE_TIMEOUT));
  }

  final DescribeMirrorResponse describe(
      AlmadiaClient client, List<String> topics, boolean partitions) {
    return client.mirrors().describe(requestOf(topics, partitions));
  }

  final DescribeMirrorRequest requestOf(List<String> topics, boolean partitions) {
    return DescribeMirrorRequest.newBuilder()
        .setMirror(name)
        .addAllTopics(topics)
        .setPartitions(partitions)
        .build();
  }
}
