// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MachineLoadTest {
  @TempDir Path folder;

  @Test
  void countsTheTimeSinceTheLastCallThatWasNeitherIdleNorSpentWaitingForADisk() throws IOException {
    Path stat = Files.writeString(folder.resolve("stat"), "cpu  100 0 0 900 0 0 0 0 0 0\ncpu0 1");
    MachineLoad load = new MachineLoad(stat);
    double _ = load.next();

    Files.writeString(stat, "cpu  150 5 10 920 5 0 5 5 40 0\n");

    assertThat(load.next()).isEqualTo(0.75);
  }

  @Test
  void isZeroWhereTheSystemDoesNotTell() throws IOException {
    assertThat(new MachineLoad(folder.resolve("absent")).next()).isZero();
    assertThat(new MachineLoad(Files.writeString(folder.resolve("odd"), "cpu")).next()).isZero();
  }
}
