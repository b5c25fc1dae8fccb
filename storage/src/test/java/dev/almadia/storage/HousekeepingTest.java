// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.almadia.raft.store.WriteRound;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Which steps of a write come before the round is reported, and which come after. */
@Tag("integration")
class HousekeepingTest {
  private static final StoreOptions OPTIONS = StoreOptions.small().withMarkRounds(1);

  @TempDir Path temp;
  private final List<String> steps = new ArrayList<>();
  private DurableStep failing;
  private DataDirectory directory;
  private RepairingLogStore store;

  @BeforeEach
  void open() {
    directory = DataDirectory.openAny(temp, this::reached);
    store = RepairingLogStore.open(directory, OPTIONS);
    store.write(TestLog.synced(TestLog.create(1)));
    steps.clear();
  }

  @AfterEach
  void close() {
    store.close();
    directory.close();
  }

  @Test
  void reportsAfterTheSyncAndBeforeThePeriodicMark() {
    write(1, 100);

    assertThat(steps)
        .containsExactly("ROUND_WRITE", "ROUND_SYNC", "reported", "MARK_WRITE", "MARK_SYNC");
  }

  @Test
  void aReportedRoundIsReadableAndCountsAsSynced() {
    long before = store.syncedRound();
    List<Long> seen = new ArrayList<>();

    store.write(
        round(1, 100),
        () -> {
          seen.add(store.read(1, 1, 1, 1000).get(0).index());
          seen.add(store.syncedRound());
        });

    assertThat(seen).containsExactly(1L, before + 1);
  }

  @Test
  void marksANewJournalFileBeforeItReports() {
    write(1, (int) OPTIONS.journalFileBytes());

    assertThat(steps)
        .containsExactly(
            "JOURNAL_FILE", "ROUND_WRITE", "ROUND_SYNC", "MARK_WRITE", "MARK_SYNC", "reported");
  }

  @Test
  void doesNotReportARoundWhoseSyncFailed() {
    failing = DurableStep.ROUND_SYNC;

    assertThatThrownBy(() -> write(1, 100)).hasMessageContaining("Input/output error");

    assertThat(steps).containsExactly("ROUND_WRITE");
  }

  @Test
  void failedHousekeepingEndsAllWritesAndKeepsTheReportedRound() {
    failing = DurableStep.MARK_WRITE;

    assertThatThrownBy(() -> write(1, 100)).hasMessageContaining("Input/output error");

    failing = null;
    assertThatThrownBy(() -> write(2, 100)).hasMessageContaining("an earlier write failed");
    store.close();
    assertThat(steps).containsExactly("ROUND_WRITE", "ROUND_SYNC", "reported");
    store = RepairingLogStore.open(directory, OPTIONS);
    assertThat(store.read(1, 1, 2, 1000)).hasSize(1);
  }

  private void write(long index, int payloadBytes) {
    store.write(round(index, payloadBytes), () -> steps.add("reported"));
  }

  private static WriteRound round(long index, int payloadBytes) {
    return TestLog.synced(TestLog.append(1, TestLog.entries(1, 1, index, index, payloadBytes)));
  }

  private void reached(DurableStep step, boolean done) {
    if (step == failing) {
      throw new UncheckedIOException(new IOException("Input/output error"));
    }
    if (done && step != DurableStep.FLUSH) {
      steps.add(step.name());
    }
  }
}
