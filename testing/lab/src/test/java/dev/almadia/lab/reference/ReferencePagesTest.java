// SPDX-License-Identifier: Apache-2.0
package dev.almadia.lab.reference;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * The tables of the manual say what the code says. They stand in {@code docs/} between markers. To
 * make them anew: {@code tools/write-reference}.
 */
class ReferencePagesTest {
  private static final Path DOCS = Path.of("../..", "docs");

  private static final Pattern TABLE =
      Pattern.compile("(<!-- generated: ([a-z ]+) -->\n).*?(<!-- end -->)", Pattern.DOTALL);

  /** Writes the tables anew. */
  public static void main(String[] args) throws IOException {
    for (Path page : pages()) {
      String old = Files.readString(page);
      String generated = withTables(old);
      if (!generated.equals(old)) {
        Files.writeString(page, generated);
        System.out.println("wrote " + page);
      }
    }
  }

  @Test
  void theManualSaysWhatTheCodeSays() throws IOException {
    if (Boolean.getBoolean("almadia.reference.write")) {
      main(new String[0]);
    }
    for (Path page : pages()) {
      String text = Files.readString(page);
      assertThat(text)
          .as("%s is out of date; run tools/write-reference", page.getFileName())
          .isEqualTo(withTables(text));
    }
  }

  @Test
  void eachTableStandsInTheManualOnce() throws IOException {
    List<String> names =
        pages().stream()
            .flatMap(page -> TABLE.matcher(read(page)).results())
            .map(match -> match.group(2))
            .toList();
    assertThat(names).doesNotHaveDuplicates().containsAll(ReferenceTables.all().keySet());
  }

  @Test
  void topicSettingsUseTheUnitsAndValuesOfTheCli() {
    assertThat(ReferenceTables.all().get("topic settings"))
        .doesNotContain("milliseconds", " -1", "QUORUM_", "no comment in the proto")
        .doesNotContainPattern("[a-z]_[a-z]");
  }

  private static String withTables(String text) {
    return TABLE.matcher(text).replaceAll(ReferencePagesTest::generated);
  }

  private static String generated(MatchResult place) {
    String table = ReferenceTables.all().get(place.group(2));
    assertThat(table).as("table '%s'", place.group(2)).isNotNull();
    return Matcher.quoteReplacement(place.group(1) + "\n" + table + "\n" + place.group(3));
  }

  private static List<Path> pages() throws IOException {
    try (Stream<Path> files = Files.list(DOCS)) {
      return List.copyOf(new TreeSet<>(files.filter(f -> f.toString().endsWith(".md")).toList()));
    }
  }

  private static String read(Path page) {
    try {
      return Files.readString(page);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
