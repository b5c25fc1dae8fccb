// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import javax.xml.parsers.DocumentBuilderFactory;
import org.apache.logging.log4j.Level;
import org.apache.logging.log4j.core.impl.Log4jLogEvent;
import org.apache.logging.log4j.core.layout.PatternLayout;
import org.apache.logging.log4j.message.SimpleMessage;
import org.junit.jupiter.api.Test;
import org.w3c.dom.Element;

/** User input can neither forge log lines nor control a terminal. */
class LogPatternTest {
  private static final String FORGED =
      "a\u001b[31m\u009b2J\u202eb\r\n2026-01-01T00:00:00Z INFO forged";

  @Test
  void textOfUsersIsEscapedInMessagesAndExceptions() throws Exception {
    var event =
        Log4jLogEvent.newBuilder()
            .setLoggerName("dev.almadia.X")
            .setLevel(Level.ERROR)
            .setMessage(new SimpleMessage(FORGED))
            .setThrown(new IllegalStateException(FORGED, new IllegalArgumentException(FORGED)))
            .build();

    String logged = layout("../deploy/src/dist/conf/log4j2.xml").toSerializable(event);

    assertThat(logged).doesNotContainPattern("[\\p{Cc}\\p{Cf}&&[^\\t\\n]]");
    assertThat(logged.split("\n")[0]).contains("ERROR X").endsWith("INFO forged");
    assertThat(logged.lines().skip(1))
        .allMatch(line ->
            line.startsWith("\t")
                || line.startsWith("Caused by: ")
                || line.startsWith("java.lang.IllegalStateException: a"));
    assertThat(logged.split("IllegalStateException", -1)).as("one stack trace").hasSize(2);
  }

  @Test
  void whoWatchesABrokerGetsLinesThatFitTheTerminal() throws Exception {
    PatternLayout layout = layout("src/main/resources/almadia-terminal-log4j2.xml");
    String words = "a message of some words that is longer than a terminal, ".repeat(4);
    for (String message : new String[] {words + FORGED, "x".repeat(64), "short"}) {
      var event =
          Log4jLogEvent.newBuilder()
              .setLoggerName("dev.almadia.X")
              .setLevel(Level.WARN)
              .setMessage(new SimpleMessage(message))
              .build();
      String logged = layout.toSerializable(event);
      assertThat(logged.lines()).allMatch(line -> line.length() <= 80);
      assertThat(logged.lines().skip(1)).allMatch(line -> line.startsWith(" ".repeat(15)));
      assertThat(logged.replaceAll("\\s+", " "))
          .endsWith(" " + message.replaceAll("\\p{Cc}|\\p{Cf}", "?") + " ");
    }
  }

  private static PatternLayout layout(String file) throws Exception {
    var document =
        DocumentBuilderFactory.newInstance().newDocumentBuilder().parse(Path.of(file).toFile());
    var element = (Element) document.getElementsByTagName("PatternLayout").item(0);
    return PatternLayout.newBuilder()
        .setPattern(element.getAttribute("pattern"))
        .setAlwaysWriteExceptions(
            Boolean.parseBoolean(element.getAttribute("alwaysWriteExceptions")))
        .build();
  }
}
