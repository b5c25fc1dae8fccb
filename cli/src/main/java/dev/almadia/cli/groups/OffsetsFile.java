// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.groups;

import dev.almadia.cli.common.CliException;
import dev.almadia.codec.text.SmallFiles;
import dev.almadia.v1.PartitionOffset;
import dev.almadia.v1.TopicPartition;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * A file of a group's offsets. Each line has a topic, a partition and an offset, separated by
 * commas as Kafka's tool writes them, or by spaces as rpk reads them.
 */
final class OffsetsFile {
  private static final String SEPARATOR = "(?:\\h*+,\\h*+|\\h++)";
  private static final Pattern LINE =
      Pattern.compile(
          "(\"?)([A-Za-z0-9._-]++)\\1" + SEPARATOR + "([0-9]{1,9})" + SEPARATOR + "([0-9]{1,18})");

  private OffsetsFile() {}

  static String text(List<PartitionOffset> offsets) {
    return offsets.stream()
        .map(one ->
            (one.getSource().getTopic() + "," + one.getSource().getPartition())
                + ("," + one.getOffset() + "\n"))
        .collect(Collectors.joining());
  }

  /** Reads a whole file, and refuses it at its first mistake. */
  static List<PartitionOffset> read(Path file) {
    List<PartitionOffset> offsets = new ArrayList<>();
    Set<TopicPartition> seen = new HashSet<>();
    int number = 0;
    for (String line : contentOf(file).lines().map(String::strip).toList()) {
      number++;
      if (line.isEmpty()) {
        continue;
      }
      Matcher parts = LINE.matcher(line);
      if (!parts.matches()) {
        throw CliException.usage(
            file + ":" + number + ": write TOPIC,PARTITION,OFFSET, such as orders,3,1042");
      }
      TopicPartition source =
          TopicPartition.newBuilder()
              .setTopic(parts.group(2))
              .setPartition(Integer.parseInt(parts.group(3)))
              .build();
      if (!seen.add(source)) {
        throw CliException.usage(
            file + ":" + number + ": an earlier line names this partition; remove one of them");
      }
      offsets.add(
          PartitionOffset.newBuilder()
              .setSource(source)
              .setOffset(Long.parseLong(parts.group(4)))
              .build());
    }
    if (offsets.isEmpty()) {
      throw CliException.usage("'" + file + "' has no offsets; write it with groups export");
    }
    return offsets;
  }

  private static String contentOf(Path file) {
    try {
      return SmallFiles.read(file);
    } catch (IOException e) {
      throw CliException.usage(String.valueOf(e.getMessage()));
    }
  }
}
