// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.run;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LoggedIncidentsTest {
  private static final String ERROR = "2026-01-01T00:00:00.000Z ERROR Defects [timer] ";
  private static final String INCIDENT = "incident 0a1b2c3d in the controller's turn";
  private static final String FOUND = "broker-1.log: " + INCIDENT;

  private final LoggedIncidents incidents = new LoggedIncidents();
  @TempDir Path directory;

  /** Broker 2 has never started, so it has no log. */
  private List<String> foundAfter(String logged) throws IOException {
    Path log = Files.writeString(directory.resolve("broker-1.log"), logged, CREATE, APPEND);
    return incidents.newIn(List.of(directory.resolve("broker-2.log"), log));
  }

  @Test
  void findsAnIncidentFromBeforeARestart() throws IOException {
    assertThat(foundAfter(ERROR + INCIDENT + "\n\tat X.y\nINFO broker 1 starts\n"))
        .containsExactly(FOUND);
  }

  @Test
  void findsAnIncidentInJson() throws IOException {
    assertThat(foundAfter("{\"log.level\":\"ERROR\",\"message\":\"" + INCIDENT + "\",\"a\":1}\n"))
        .containsExactly(FOUND);
  }

  @Test
  void anIncidentCountsForOneEpisode() throws IOException {
    assertThat(foundAfter("é".repeat(200) + "\n" + ERROR + INCIDENT + "\n")).hasSize(1);
    assertThat(foundAfter("INFO all is well\n")).isEmpty();
  }

  @Test
  void repeatsInOnePlaceAreOneLine() throws IOException {
    assertThat(foundAfter(ERROR + INCIDENT + "\n" + ERROR + INCIDENT + ", after 7 like it\n"))
        .containsExactly(FOUND);
  }

  @Test
  void findsAnIncidentThatWasHalfWritten() throws IOException {
    assertThat(foundAfter(ERROR + INCIDENT.substring(0, 12))).isEmpty();
    assertThat(foundAfter(INCIDENT.substring(12) + "\n")).containsExactly(FOUND);
  }

  @Test
  void aCallersErrorIsNoIncident() throws IOException {
    assertThat(foundAfter(ERROR + "its log has it under incident 0a1b2c3d in full\n")).isEmpty();
  }
}
