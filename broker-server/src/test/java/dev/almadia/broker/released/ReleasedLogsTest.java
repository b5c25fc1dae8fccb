// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.released;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.raft.shard.StateMachine;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * What released versions derived from their logs, this one derives too: else its replicas would
 * differ from theirs, and metadata that are replayed from their first entry would have another
 * past. If this fails, a rule of applying was changed, or a default; see
 * docs/contributing/compatibility.md.
 */
@Tag("integration")
class ReleasedLogsTest {
  static List<Named<ReleasedLog>> logs() throws IOException {
    List<Named<ReleasedLog>> logs = new ArrayList<>();
    try (Stream<Path> files = Files.list(Path.of("..", "testing", "compat"))) {
      for (Path release :
          files.filter(file -> Files.exists(file.resolve("release.json"))).sorted().toList()) {
        for (ReleasedLog log : ReleasedLogs.read(release.resolve("logs.gz"))) {
          logs.add(Named.of(release.getFileName() + ": " + log, log));
        }
      }
    }
    return logs;
  }

  @ParameterizedTest
  @MethodSource("logs")
  void aReplayGivesTheSameState(ReleasedLog log) {
    StateMachine machine = ReleasedLog.newMachine(log.groupId());
    if (log.startIndex() > 0) {
      assertThat(machine.canRestore(log.startState())).isTrue();
      machine.restore(log.startState());
    }
    log.entries().subList(0, log.middle()).forEach(machine::apply);
    if (!machine.keepsLog()) {
      assertThat(machine.checkpoint()).isEqualTo(log.middleState());
    }
    log.entries().subList(log.middle(), log.entries().size()).forEach(machine::apply);

    assertThat(ReleasedLog.hashOf(machine)).isEqualTo(log.hash());
  }

  @ParameterizedTest
  @MethodSource("logs")
  void soDoesACheckpointWithTheEntriesBehindIt(ReleasedLog log) {
    StateMachine machine = ReleasedLog.newMachine(log.groupId());
    if (log.middleState().length == 0) {
      return;
    }
    assertThat(machine.canRestore(log.middleState())).isTrue();
    machine.restore(log.middleState());
    log.entries().subList(log.middle(), log.entries().size()).forEach(machine::apply);

    assertThat(ReleasedLog.hashOf(machine)).isEqualTo(log.hash());
  }
}
