// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.apply;

import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.Console;
import dev.almadia.cli.common.Errors;
import dev.almadia.cli.common.YamlFile;
import dev.almadia.cli.common.YamlFile.Field;
import dev.almadia.cli.text.Units;
import dev.almadia.cli.topics.TopicDocument;
import dev.almadia.codec.text.BadInputException;
import dev.almadia.codec.text.TextReader;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Reads the topics of files, folders and standard input. One use. */
final class TopicFiles {
  private static final int FILE_BYTES_MAX = 8 << 20;
  private static final int TOPICS_MAX = 100_000;
  private static final Pattern FILE_NAME = Pattern.compile("(?i).*\\.(ya?ml|json)");
  private static final String STANDARD_INPUT = "-";

  /** Top-level keys with this prefix are ignored, as in Compose files. They hold anchors. */
  private static final String EXTENSION = "x-";

  private final Console console;
  private final Problems problems;
  private final Map<String, DeclaredTopic> topics = new TreeMap<>();

  /** Links and overlapping arguments can lead to a file or folder twice. */
  private final Set<Path> visited = new HashSet<>();

  TopicFiles(Console console) {
    this.console = console;
    this.problems = new Problems(console);
  }

  /** Returns the topics sorted by name, or reports the mistakes and throws. */
  Map<String, DeclaredTopic> read(List<String> sources) {
    sources.stream().distinct().forEach(source -> problems.collect(() -> readSource(source)));
    problems.throwIfAny();
    return topics;
  }

  private void readSource(String source) {
    if (source.isEmpty()) {
      throw CliException.usage("--file is empty; give a file, a folder, or - for standard input");
    }
    try {
      if (source.equals(STANDARD_INPUT)) {
        readStream("standard input", console.in());
      } else if (!readPath(Path.of(source))) {
        throw CliException.usage("folder '" + source + "' has no .yaml, .yml or .json file");
      }
    } catch (IOException e) {
      throw CliException.usage("cannot read " + Errors.whereAndWhy(e));
    }
  }

  /** Returns false for a folder without topic files. */
  private boolean readPath(Path path) throws IOException {
    boolean isFolder = Files.isDirectory(path);
    // A pipe, as from <(command), has no real path.
    if ((isFolder || Files.isRegularFile(path)) && !visited.add(path.toRealPath())) {
      return true;
    }
    if (!isFolder) {
      try (InputStream in = Files.newInputStream(path)) {
        readStream(path.toString(), in);
      }
      return true;
    }
    boolean hasFiles = false;
    try (Stream<Path> children = Files.list(path)) {
      for (Path child : children.filter(TopicFiles::isWanted).sorted().toList()) {
        hasFiles |= readPath(child);
      }
    }
    return hasFiles;
  }

  private static boolean isWanted(Path child) {
    String name = String.valueOf(child.getFileName());
    return !name.startsWith(".") && (FILE_NAME.matcher(name).matches() || Files.isDirectory(child));
  }

  private void readStream(String name, InputStream in) throws IOException {
    byte[] bytes = in.readNBytes(FILE_BYTES_MAX + 1);
    problems.collect(() -> parse(new YamlFile(name, decode(name, bytes))));
  }

  private static String decode(String name, byte[] bytes) {
    if (bytes.length > FILE_BYTES_MAX) {
      throw CliException.usage(
          name + ": it is larger than " + Units.bytes(FILE_BYTES_MAX) + "; split it");
    }
    try {
      return TextReader.all(bytes);
    } catch (IOException e) {
      String line =
          e instanceof BadInputException bad && bad.lineNumber() > 0 ? ":" + bad.lineNumber() : "";
      throw CliException.usage(name + line + ": " + e.getMessage());
    }
  }

  /** An empty file is refused: with --prune, a generator that failed would delete its topics. */
  private void parse(YamlFile file) {
    List<Field> fields =
        file.topFields().stream().filter(field -> !field.key().startsWith(EXTENSION)).toList();
    String empty = "there are no topics; write 'topics: {}' if that is intended";
    if (fields.isEmpty()) {
      throw file.mistake(1, empty);
    }
    for (Field field : fields) {
      if (!field.key().equals(TopicDocument.TOPICS)) {
        throw file.mistake(
            field.line(),
            "unknown key "
                + YamlFile.quoted(field.key())
                + "; indent topics under 'topics:', and put anchors under keys that begin with 'x-'");
      }
    }
    for (Field field : fields) {
      if (field.isNull()) {
        throw file.mistake(field.line(), empty);
      }
      file.fields(field).forEach(named -> problems.collect(() -> add(file, named)));
    }
  }

  private void add(YamlFile file, Field named) {
    if (topics.size() == TOPICS_MAX) {
      throw CliException.usage("the files have more than " + Units.count(TOPICS_MAX, "topic"));
    }
    DeclaredTopic other =
        topics.putIfAbsent(named.key(), new TopicParser(file, problems).parse(named));
    if (other != null) {
      throw file.mistake(
          named.line(),
          "topic '"
              + other.name()
              + "' is also in "
              + other.where(DeclaredTopic.NAME)
              + "; delete one");
    }
  }
}
