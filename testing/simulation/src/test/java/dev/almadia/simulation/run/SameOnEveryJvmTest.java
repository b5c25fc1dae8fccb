// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.run;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A seed is the same run in every process: fresh JVMs differ in the salt of immutable sets, in
 * identity hashes and in where things are; JDKs differ in their libraries.
 *
 * <p>{@code -Dalmadia.jvm.seeds=1..4} says which seeds, {@code -Dalmadia.newer.jdk=DIR} names a JDK
 * that is not where they usually are.
 */
@Order(1)
@Tag("integration")
@Tag("long-run")
class SameOnEveryJvmTest {
  private static final int JAVA_MIN = 25;
  private static final String SEEDS = System.getProperty("almadia.jvm.seeds", "1..4");

  @TempDir Path folder;

  /** What a process on our own JDK said, for all that are compared with it. */
  private static @Nullable List<String> expected;

  /** A JVM that replays the seeds. */
  private final class Replayer {
    private final Jdks.Jdk jdk;
    private final Path out;
    private final Path err;
    private final Process process;

    Replayer(String name, Jdks.Jdk jdk) throws IOException {
      this.jdk = jdk;
      out = folder.resolve(name + ".out");
      err = folder.resolve(name + ".err");
      process =
          new ProcessBuilder(
                  jdk.java().toString(),
                  "-Xmx1g",
                  "-XX:+UseSerialGC",
                  "-XX:TieredStopAtLevel=1",
                  "-cp",
                  System.getProperty("java.class.path"),
                  ReplayDigests.class.getName(),
                  SEEDS)
              .redirectInput(ProcessBuilder.Redirect.from(new File("/dev/null")))
              .redirectOutput(out.toFile())
              .redirectError(err.toFile())
              .start();
    }

    List<String> lines() throws Exception {
      boolean isOver = process.waitFor(10, TimeUnit.MINUTES);
      if (!isOver) {
        process.destroyForcibly();
      }
      assertThat(isOver && process.exitValue() == 0)
          .as("Java %d ends well; it said: %s", jdk.version(), Files.readString(err))
          .isTrue();
      return Files.readAllLines(out);
    }
  }

  @Test
  void twoProcessesReplaySeedsByteForByte() throws Exception {
    assertSame(Jdks.own());
  }

  @Test
  void otherJdksReplaySeedsByteForByte() throws Exception {
    List<Jdks.Jdk> others =
        Jdks.others().stream().filter(jdk -> jdk.version() >= JAVA_MIN).toList();
    if (others.isEmpty()) {
      String line =
          "no JDK but "
              + Jdks.own().version()
              + " was found, so replays were compared on that one only; looked at "
              + Jdks.searched();
      System.out.println(line);
      assumeTrue(false, line);
    }
    // The newest, and the oldest that we support if this is not it.
    assertSame(others.get(0));
    Jdks.Jdk oldest = others.get(others.size() - 1);
    if (others.size() > 1 && oldest.version() < Jdks.own().version()) {
      assertSame(oldest);
    }
  }

  private void assertSame(Jdks.Jdk other) throws Exception {
    Jdks.Jdk own = Jdks.own();
    Replayer second = new Replayer("second-" + other.version(), other);
    if (expected == null) {
      expected = new Replayer("first", own).lines();
    }
    assertThat(expected).hasSize((int) SeedRange.parse(SEEDS, SeedRange::freshBase).count());
    assertThat(second.lines())
        .as(
            "Java %d in %s and Java %d in %s; compare: almadia simulate --replay SEED --trace FILE",
            own.version(), own.home(), other.version(), other.home())
        .isEqualTo(expected);
    System.out.println(
        "seeds " + SEEDS + " are the same on Java " + own.version() + " and " + other.version());
  }

  @Test
  void findsJdksByTheirReleaseFile() throws Exception {
    Path newer = jdk("newer", "99.0.1");
    Path same = jdk("same", Runtime.version().feature() + ".0.1");
    Path empty = Files.createDirectory(folder.resolve("empty"));
    List<Jdks.Jdk> found =
        Jdks.of(
            List.of(empty, same, newer, jdk("twin", "99"), folder.resolve("none"), jdk("b", "")));
    assertThat(found).containsExactly(new Jdks.Jdk(newer, 99));
  }

  private Path jdk(String name, String version) throws IOException {
    Path home = folder.resolve(name);
    Path java = Files.createDirectories(home.resolve("bin")).resolve("java");
    Files.createFile(java);
    assertThat(java.toFile().setExecutable(true)).isTrue();
    Files.writeString(home.resolve("release"), "JAVA_VERSION=\"" + version + "\"\n");
    return home;
  }
}
