// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.slf4j.Marker;
import org.slf4j.event.Level;
import org.slf4j.helpers.LegacyAbstractLogger;
import org.slf4j.helpers.MessageFormatter;

/** The log has each incident, and is not flooded. */
class DefectLogTest {
  private final List<String> lines = new ArrayList<>();
  private long nowNanos;
  private final DefectLog log = new DefectLog(new Lines(), () -> nowNanos);

  @Test
  void theSameFaultIsLoggedOnceInEachIntervalWithItsRepeats() {
    for (int i = 0; i < 100; i++) {
      log.incident("0000000a", "a/B", new IllegalStateException("fault " + i));
    }
    nowNanos += DefectLog.PAUSE_NANOS;
    log.incident("0000000a", "a/B", new IllegalStateException("later"));

    assertThat(lines)
        .containsExactly("incident 0000000a in a/B", "incident 0000000a in a/B, after 99 like it");
  }

  @Test
  void anotherFaultIsLoggedAtOnce() {
    log.incident("0000000a", "a/B", new IllegalStateException("fault"));
    log.failure("0000000b", "a/C", new IllegalArgumentException("fault"));

    assertThat(lines).containsExactly("incident 0000000a in a/B", "failure 0000000b in a/C");
  }

  private final class Lines extends LegacyAbstractLogger {
    @Override
    protected String getFullyQualifiedCallerName() {
      return "";
    }

    @Override
    protected void handleNormalizedLoggingCall(
        Level level, Marker marker, String message, Object[] arguments, Throwable thrown) {
      assertThat(thrown).isNotNull();
      lines.add(MessageFormatter.basicArrayFormat(message, arguments));
    }

    @Override
    public boolean isTraceEnabled() {
      return false;
    }

    @Override
    public boolean isDebugEnabled() {
      return false;
    }

    @Override
    public boolean isInfoEnabled() {
      return true;
    }

    @Override
    public boolean isWarnEnabled() {
      return true;
    }

    @Override
    public boolean isErrorEnabled() {
      return true;
    }
  }
}
