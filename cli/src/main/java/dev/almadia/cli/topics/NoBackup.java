// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.topics;

import dev.almadia.cli.common.Console;
import dev.almadia.client.Admin;
import dev.almadia.client.AlmadiaException;
import dev.almadia.v1.Finding;
import dev.almadia.v1.Tiering;
import dev.almadia.v1.Topic;
import java.util.Optional;

/** Tells the user of a tiered topic that the default store of a single broker is no backup. */
final class NoBackup {
  private NoBackup() {}

  static void warn(Admin admin, Topic topic, Console console) {
    of(admin, topic).ifPresent(text -> console.say("warning: " + text));
  }

  /** Only a single broker can use such a store, so other topics cost no check of health. */
  static Optional<String> of(Admin admin, Topic topic) {
    if (topic.getConfig().getTiering() != Tiering.TIERING_ON || topic.getReplicationFactor() > 1) {
      return Optional.empty();
    }
    try {
      return admin.health().getNotesList().stream()
          .filter(note -> note.getCode().equals("NO_BACKUP"))
          .findFirst()
          .map(NoBackup::textOf);
    } catch (AlmadiaException e) {
      // The command has done its work. The user may lack the right to see the cluster's health.
      return Optional.empty();
    }
  }

  private static String textOf(Finding note) {
    return note.getMessage() + "; " + note.getHint();
  }
}
