// SPDX-License-Identifier: Apache-2.0
package dev.almadia.schemas.json;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Random;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class RegexTest {
  private static boolean finds(String pattern, String text) {
    return new Regex(pattern).finds(text, new Steps(Steps.MOST));
  }

  private static String pick(Random random, String choices) {
    String[] all = choices.split(" ", -1);
    return all[random.nextInt(all.length)];
  }

  private static String pattern(Random random, int depth) {
    String atoms = "a b 1 . [ab] [^a] [a-c1] \\d \\W \\x61 [\\w-] \\-";
    String counts = "   * + ? *? {2} {0,2} {1,}";
    return switch (depth == 0 ? random.nextInt(2) : random.nextInt(8)) {
      case 0 -> pick(random, atoms) + pick(random, counts);
      case 1 -> pick(random, atoms + " ^ $ \\b \\B (?<=ab) (?<!a|b1)");
      case 2 -> pattern(random, depth - 1) + "|" + pattern(random, depth - 1);
      // Java leaves a counted group after an empty round, so its body consumes something.
      case 3 ->
          "("
              + pick(random, atoms)
              + "(?:"
              + pattern(random, depth - 1)
              + "))"
              + pick(random, counts);
      case 4 -> pick(random, "(?= (?! (?: (?i:") + pattern(random, depth - 1) + ")";
      default -> pattern(random, depth - 1) + pattern(random, depth - 1);
    };
  }

  @Test
  @Tag("integration")
  void countingChangesNoMatch() {
    compareMatches(500);
  }

  @Test
  void countingChangesNoMatchForAFewSeeds() {
    compareMatches(30);
  }

  @Test
  void aControlEscapeMayHaveASmallLetter() {
    assertThat(finds("^\\cj\\cJ$", "\n\n")).isTrue();
  }

  private void compareMatches(int seeds) {
    for (int seed = 0; seed < seeds; seed++) {
      Random random = new Random(seed * 7_919L);
      String pattern = pattern(random, 4);
      Pattern twin = Pattern.compile(pattern);
      for (int i = 0; i < 12; i++) {
        StringBuilder text = new StringBuilder();
        random.ints(random.nextInt(6), 0, 6).forEach(c -> text.append("aab1-A".charAt(c)));
        if (finds(pattern, text.toString()) != twin.matcher(text).find()) {
          throw new AssertionError(pattern + " on " + text);
        }
      }
    }
  }

  @Test
  void itReadsPatternsAsJavaScriptDoes() {
    String[][] matches = {
      {"^\\p{Letter}\\p{Script=Greek}\\P{Lu}$", "éαa"},
      {"^[^]$", "\n"},
      {"^(?<a_b>[(?|&&])\\1\\k<a_b>[^\\s]$", "&&&a"},
      {"^[[]{a}x{,2}$", "[{a}x{,2}"},
      {"^.\\u{1F600}\\ud83d\\ude00[😀-😎]$", "😀😀😀😁"},
      {"^\\s\\cJ[\\b]\\/$", "\u00a0\n\b/"},
      {"^[\\w-.]+$", "a-."},
      {"(?i)\\A(?P<x>A)(?<y>B)\\z", "ab"},
    };
    for (String[] match : matches) {
      assertThat(finds(match[0], match[1])).as(match[0]).isTrue();
    }
    assertThat(finds("a$|[]|\\d|\\w\\w", "a\n٣é")).isFalse();
  }

  @Test
  void aMalformedPatternHasAFault() {
    for (String text :
        List.of(
            "(",
            ")",
            "[a",
            "*",
            "a**",
            "a{0}{9}",
            "(?:{9})",
            "a{2,1}",
            "[b-a]",
            "\\",
            "\\u12",
            "(?<a",
            "\\Qa",
            "(?x)a",
            "\\p{Nonsense}")) {
      assertThat(new Regex(text).fault()).as(text).isNotNull();
    }
  }

  @Test
  void aPropertyHasTheMembersThatJavaScriptGivesIt() {
    String[][] properties = {
      {"Alphabetic", "é", "1"},
      {"Lowercase_Letter", "é", "É"},
      {"General_Category=Decimal_Number", "٣", "a"},
      {"Extended_Pictographic", "😀", "1"},
      {"Emoji", "1", "a"},
      {"ID_Start", "é", "ⸯ"},
      {"Script_Extensions=Hiragana", "ー", "a"},
      {"scx=Ogham", "ᚁ", "a"},
    };
    for (String[] property : properties) {
      String pattern = "^\\p{@}\\P{@}[_\\p{@}][^_\\p{@}][^\\P{@}]$".replace("@", property[0]);
      assertThat(finds(pattern, (property[1] + property[2]).repeat(2) + property[1]))
          .as(pattern)
          .isTrue();
    }
  }

  @Test
  void theRangesOfPropertiesCountTowardsTheLength() {
    assertThat(new Regex("\\p{Emoji}".repeat(100)).fault()).contains("more than 10,000");
  }

  @Test
  void aDotStopsOnlyAtTheLineEndsOfJavaScript() {
    assertThat(finds("^.$", "\u0085")).isTrue();
    assertThat(finds(".", "\n\r\u2028\u2029")).isFalse();
    assertThat(finds("(?s)^.$", "\n")).isTrue();
  }
}
