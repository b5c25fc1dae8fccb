// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli;

import static dev.almadia.cli.testing.Hang.HANG_SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Arguments reach the command as they were typed, also where no locale is set. */
@Tag("integration")
class ArgumentEncodingTest {
  private static final Path LAUNCHER = Path.of("../deploy/src/dist/bin/almadia");

  @ParameterizedTest
  @CsvSource({"LC_ALL,C", "LANG,xx_XX.UTF-8"})
  void lettersSurviveWithoutALocale(String variable, String locale) throws Exception {
    assertThat(explain("Müller €", Map.of(variable, locale))).contains("'Müller €'");
  }

  private static String explain(String code, Map<String, String> locale)
      throws IOException, InterruptedException {
    // A child gets its arguments in the encoding of this JVM, which may be ASCII: bash makes them.
    String octal = "";
    for (byte b : code.getBytes(StandardCharsets.UTF_8)) {
      octal += String.format(java.util.Locale.ROOT, "\\%03o", b & 0xff);
    }
    ProcessBuilder builder =
        new ProcessBuilder(
            "bash",
            "-c",
            "exec \"$0\" explain $'" + octal + "'",
            LAUNCHER.toAbsolutePath().toString());
    Map<String, String> environment = builder.environment();
    environment.keySet().removeIf(name -> name.startsWith("LC_") || name.startsWith("LANG"));
    environment.putAll(locale);
    environment.put("JAVA_HOME", System.getProperty("java.home"));
    environment.put("ALMADIA_CLASS_PATH", System.getProperty("java.class.path"));
    Process process = builder.redirectErrorStream(true).start();
    String out = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor(HANG_SECONDS, TimeUnit.SECONDS)).isTrue();
    return out;
  }
}
