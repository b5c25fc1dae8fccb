// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.site;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("integration")
class CleanupLogTest {
  @TempDir private Path temp;

  @Test
  void nextProcessRemovesWhatAKilledOneLeft() throws Exception {
    Path home = temp.resolve("home");
    Path data = Files.createDirectories(temp.resolve("data/deep")).getParent();
    Process left = new ProcessBuilder("sleep", "600").start();
    leave(home, new HostResource(HostResource.Kind.FILES, data.toString()), HostResource.of(left));

    CleanupLog.open(home).close();

    assertThat(data).doesNotExist();
    assertThat(left.isAlive()).isFalse();
    assertThat(home).isEmptyDirectory();
  }

  @Test
  void sparesAProcessThatOnlyHasTheSameNumber() throws Exception {
    Path home = temp.resolve("home");
    Process other = new ProcessBuilder("sleep", "600").start();
    try {
      leave(home, new HostResource(HostResource.Kind.PROCESS, other.pid() + " 1"));

      CleanupLog.open(home).close();

      assertThat(other.isAlive()).isTrue();
    } finally {
      other.destroyForcibly();
    }
  }

  @Test
  void sparesWhatAnotherSiteStillUses() throws Exception {
    Path home = temp.resolve("home");
    Path used = Files.createDirectory(temp.resolve("used"));
    try (CleanupLog first = CleanupLog.open(home)) {
      first.note(new HostResource(HostResource.Kind.FILES, used.toString()));

      CleanupLog.open(home).close();

      assertThat(used).exists();
    }
    assertThat(used).doesNotExist();
  }

  @Test
  void passesOverALineThatWasCutOff() throws Exception {
    Path home = Files.createDirectories(temp.resolve("home"));
    Path kept = Files.createDirectory(temp.resolve("kept"));
    Files.writeString(home.resolve("x.ledger"), "FILES " + kept);

    CleanupLog.open(home).close();

    assertThat(kept).exists();
    assertThat(home).isEmptyDirectory();
  }

  private static void leave(Path home, HostResource... traces) throws IOException {
    StringBuilder lines = new StringBuilder();
    for (HostResource trace : traces) {
      lines.append(trace.kind()).append(' ').append(trace.what()).append('\n');
    }
    Files.createDirectories(home);
    Files.writeString(home.resolve("left.ledger"), lines);
  }
}
