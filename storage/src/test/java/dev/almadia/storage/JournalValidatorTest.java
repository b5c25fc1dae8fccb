// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.Test;

/** Damage or torn end: the rule alone. */
class JournalValidatorTest {
  private static final Path OLD = Path.of("00000004.journal");
  private static final Path NEW = Path.of("00000009.journal");

  private static void round(JournalValidator trail, Path file, long round, long synced) {
    trail.onRound(new RoundStamp(1, round, synced), file, 100 * round, 100 * round + 100);
  }

  @Test
  void followsRoundsOverFiles() {
    JournalValidator trail = new JournalValidator(10, 12);
    round(trail, OLD, 11, 10);
    round(trail, NEW, 12, 11);
    assertThat(trail.damage()).isNull();
    assertThat(trail.lastRound()).isEqualTo(12);
    assertThat(trail.end()).isEqualTo(new JournalValidator.End(NEW, 1300));
  }

  @Test
  void endsBeforeTheFirstRoundThatNobodyCallsSynced() {
    JournalValidator trail = new JournalValidator(10, 0);
    round(trail, OLD, 11, 10);
    round(trail, OLD, 12, 10);
    assertThat(trail.end()).isEqualTo(new JournalValidator.End(OLD, 1100));
    round(trail, NEW, 13, 11);
    assertThat(trail.syncedRound()).isEqualTo(11);
    assertThat(trail.end()).isEqualTo(new JournalValidator.End(OLD, 1200));
    assertThat(trail.lastRound()).isEqualTo(13);
  }

  @Test
  void badRoundWithUnsyncedOnesBehindItIsTheTornEnd() {
    JournalValidator trail = new JournalValidator(10, 0);
    round(trail, OLD, 11, 10);
    trail.onBad(OLD, 1200);
    round(trail, OLD, 13, 11);
    round(trail, OLD, 14, 11);
    assertThat(trail.damage()).isNull();
    assertThat(trail.lastRound()).isEqualTo(11);
    assertThat(trail.end()).isEqualTo(new JournalValidator.End(OLD, 1200));
  }

  @Test
  void badRoundThatALaterOneCallsSyncedIsDamage() {
    JournalValidator trail = new JournalValidator(10, 0);
    round(trail, OLD, 11, 10);
    trail.onBad(OLD, 1200);
    round(trail, OLD, 13, 12);
    assertThat(trail.damage()).contains("round 12", "00000004.journal", "byte 1200");
  }

  @Test
  void badRoundThatTheMarkCallsSyncedIsDamage() {
    JournalValidator trail = new JournalValidator(10, 12);
    round(trail, OLD, 11, 10);
    trail.onBad(OLD, 1200);
    assertThat(trail.damage()).contains("round 12", "byte 1200");
  }

  @Test
  void missingFileBetweenTwoIsDamage() {
    JournalValidator trail = new JournalValidator(10, 0);
    round(trail, NEW, 20, 19);
    assertThat(trail.damage()).contains("round 11", "00000009.journal", "round 20");
  }

  @Test
  void missingLogIsDamageIfTheMarkKnowsMore() {
    assertThat(new JournalValidator(10, 11).damage()).contains("round 11", "no file");
    assertThat(new JournalValidator(10, 10).damage()).isNull();
    assertThat(new JournalValidator(10, 3).damage()).isNull();
  }

  @Test
  void damageAmongRoundsThatAreInTheTablesDoesNotMatter() {
    JournalValidator trail = new JournalValidator(10, 11);
    round(trail, OLD, 3, 2);
    trail.onBad(OLD, 400);
    round(trail, OLD, 9, 8);
    round(trail, NEW, 11, 10);
    assertThat(trail.damage()).isNull();
    assertThat(trail.lastRound()).isEqualTo(11);
  }
}
