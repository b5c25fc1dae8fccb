// SPDX-License-Identifier: Apache-2.0
package dev.almadia.testkit;

import java.util.ArrayDeque;
import java.util.Queue;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Passes the log of the brokers' process to SLF4J, and keeps its end for failures. Any thread. */
final class BrokerLog {
  private static final Logger LOG = LoggerFactory.getLogger("dev.almadia.broker");
  private static final int LAST_EVENTS_MAX = 30;

  /** The layout of almadia-testkit-log4j2.xml. */
  private static final Pattern EVENT =
      Pattern.compile("(FATAL|ERROR|WARN|INFO|DEBUG) (\\S+) (.*)", Pattern.DOTALL);

  private static final char LINE_BREAK = '\u2028';

  record Event(String level, String logger, String message) {}

  private final Queue<String> last = new ArrayDeque<>();

  /** The level from which the process should log. */
  static String wantedLevel() {
    return LOG.isDebugEnabled() ? "debug" : "info";
  }

  /** A line in another form comes from the JVM or a native library, and counts as a warning. */
  static Event parse(String line) {
    Matcher event = EVENT.matcher(line.replace(LINE_BREAK, '\n').stripTrailing());
    return event.matches()
        ? new Event(event.group(1), event.group(2), event.group(3))
        : new Event("WARN", LOG.getName(), line);
  }

  void add(String line) {
    Event event = parse(line);
    synchronized (this) {
      last.add(event.level + " " + event.message);
      if (last.size() > LAST_EVENTS_MAX) {
        last.remove();
      }
    }
    // The fluent API would need SLF4J 2, and the application chooses the version.
    Logger logger = LoggerFactory.getLogger(event.logger);
    switch (event.level) {
      case "DEBUG" -> logger.debug("{}", event.message);
      case "INFO" -> logger.info("{}", event.message);
      case "WARN" -> logger.warn("{}", event.message);
      default -> logger.error("{}", event.message);
    }
  }

  synchronized IllegalStateException failure(String cause) {
    return new IllegalStateException(
        last.isEmpty()
            ? cause
            : cause + "\nThe brokers' log ends with:\n" + String.join("\n", last));
  }
}
