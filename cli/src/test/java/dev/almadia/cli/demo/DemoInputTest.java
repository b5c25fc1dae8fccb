// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.demo;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.cli.common.Console;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import org.junit.jupiter.api.Test;

class DemoInputTest {
  private final ByteArrayOutputStream said = new ByteArrayOutputStream();

  private DemoInput piped(String text) {
    PrintStream out = new PrintStream(said, true, StandardCharsets.UTF_8);
    InputStream in = new ByteArrayInputStream(text.getBytes(StandardCharsets.UTF_8));
    return new DemoInput(new Console(in, out, out, Map.of(), false, false, false));
  }

  @Test
  void readsCommandsAndExplainsOtherLines() throws Exception {
    DemoInput input = piped(" Kill  2\r\n\nkill 4\nhelp\nstart 2");

    assertThat(input.next()).isEqualTo(new DemoInput.Action(DemoInput.Verb.KILL, 2));
    assertThat(input.next()).isEqualTo(new DemoInput.Action(DemoInput.Verb.START, 2));
    assertThat(input.next()).isNull();
    assertThat(said.toString(StandardCharsets.UTF_8).lines())
        .hasSize(2)
        .allMatch(line -> line.contains("'kill N'"));
  }

  @Test
  void isolateNamesABrokerAndHealDoesNot() throws Exception {
    DemoInput input = piped("isolate\nheal 2\nisolate 3\nHeal\n");

    assertThat(input.next()).isEqualTo(new DemoInput.Action(DemoInput.Verb.ISOLATE, 3));
    assertThat(input.next()).isEqualTo(new DemoInput.Action(DemoInput.Verb.HEAL, 0));
  }

  @Test
  void stopsReadingAPipeThatHasNoCommands() throws Exception {
    assertThat(piped("y\n".repeat(100) + "kill 1\n").next()).isNull();
    assertThat(piped("\0".repeat(10_000) + "\nkill 1\n").next()).isNull();
  }

  @Test
  void theScriptSparesTheBrokerThatServesTheConsole() {
    assertThat(DemoRun.chooseVictim(Map.of("a/0", 1, "a/1", 1, "a/2", 2))).isEqualTo(2);
    assertThat(DemoRun.chooseVictim(Map.of("a/0", 1))).isEqualTo(3);
  }
}
