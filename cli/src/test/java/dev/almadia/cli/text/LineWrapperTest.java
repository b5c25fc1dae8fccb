// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.text;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** Text on a terminal that is narrower than the text. */
class LineWrapperTest {
  @Test
  void linesAreBrokenAtSpacesAndNoWordIsCut() {
    assertThat(LineWrapper.words("one two three", 8)).containsExactly("one two", "three");
    assertThat(LineWrapper.words("a verylongword b", 5)).containsExactly("a", "verylongword", "b");
    assertThat(LineWrapper.words("", 5)).containsExactly("");
  }

  @Test
  void aMessageIsBrokenBetweenItsPartsSoThatACommandInItCanBeCopied() {
    String message = "almadia: it failed; follow it with: almadia operations wait 7; or not";
    assertThat(LineWrapper.parts(message, 200)).isEqualTo(message);
    assertThat(LineWrapper.parts(message, 45).lines())
        .containsExactly(
            "almadia: it failed", "  follow it with: almadia operations wait 7", "  or not");
    assertThat(
            LineWrapper.parts("almadia: a reason of many words; see: almadia explain IT", 20)
                .lines())
        .containsExactly("almadia: a reason", "  of many words", "  see: almadia explain IT");
  }

  @Test
  void aTableThatIsTooWideGetsNarrowerWhereItHasText() {
    Table table =
        new Table("CODE", "N", "WHAT").row("A_LONG_CODE_X", 10, "several words that need room");
    assertThat(table.render(36))
        .isEqualTo(
            """
            CODE            N  WHAT
            A_LONG_CODE_X  10  several words
                               that need room
            """);
    assertThat(table.render(10)).as("no narrower than can be read").contains("several words");
    assertThat(table.render(80)).isEqualTo(table.render());
  }

  @Test
  void aTableThatIsTooWideLosesWhatSaysNothingAndThenWhatMayBeMissed() {
    Table table = new Table("BROKER", "ZONE", "VERSION", "FREE").row(1, "-", "0.1", "5 GiB");
    table.withOptional("VERSION");
    assertThat(table.render(80)).startsWith("BROKER  ZONE  VERSION  FREE\n");
    assertThat(table.render(22)).startsWith("BROKER  VERSION  FREE\n");
    assertThat(table.render(20)).startsWith("BROKER  FREE\n");
  }
}
