// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.text;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.almadia.cli.common.Console;
import dev.almadia.cli.common.Errors;
import dev.almadia.codec.text.Terminal;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Checks that no text steers a terminal, and that escaping loses nothing. */
class EscapingTest {
  private static final String RAW =
      "[\\p{Cc}\\p{Zl}\\p{Zp}\\x{61c}\\x{200e}\\x{200f}\\x{202a}-\\x{202e}\\x{2066}-\\x{2069}&&[^\\n\\t]]";
  private static final String ALL =
      IntStream.range(0, 0x2100).mapToObj(Character::toString).collect(Collectors.joining());

  @Test
  void lettersAndEmojiStay() {
    String text = "Grüße שלום 日本 👩" + Character.toString(0x200d) + "💻 C:\\new";
    assertThat(Terminal.escape(text)).isEqualTo(text);
  }

  @Test
  void jsonAndYamlAreEscapedAndLossless() {
    JsonObject tree = new JsonObject();
    tree.addProperty("value", ALL);
    for (String json : new String[] {Json.compact(tree), Json.pretty(tree)}) {
      assertThat(json).doesNotContainPattern(RAW);
      assertThat(JsonParser.parseString(json)).isEqualTo(tree);
    }
    assertThat(Yaml.of(tree)).doesNotContainPattern(RAW);
    Object loaded = new org.yaml.snakeyaml.Yaml().load(Yaml.of(tree));
    assertThat(loaded).isEqualTo(Map.of("value", ALL));
  }

  @Test
  void aCellStaysInItsRow() {
    assertThat(new Table("A").row(ALL).render()).doesNotContainPattern(RAW).hasLineCount(2);
    assertThat(Errors.oneLine(ALL)).doesNotContainPattern(RAW).hasLineCount(1);
  }

  @Test
  void messagesAreAlwaysEscapedAndDataOnlyOnATerminal() {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    PrintStream to = new PrintStream(bytes, true, UTF_8);
    InputStream in = InputStream.nullInputStream();
    Console piped = new Console(in, to, to, Map.of(), false, false, false);
    piped.say(ALL);

    assertThat(bytes.toString(UTF_8)).contains("\\u009b").doesNotContainPattern(RAW);
    assertThat(piped.escaped(ALL)).isEqualTo(ALL);
    assertThat(new Console(in, to, to, Map.of(), false, true, false).escaped(ALL))
        .doesNotContainPattern(RAW);
  }
}
