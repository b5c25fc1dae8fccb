// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.core;

import dev.almadia.v1.MirrorGap;
import dev.almadia.v1.MirrorGapKind;
import dev.almadia.v1.MirrorNote;
import java.util.Set;

/** The codes of a mirror's notes. They are part of the API. */
public enum MirrorCode {
  SOURCE_DIVERGED,
  SOURCE_REPLACED,
  SOURCE_REFUSED,
  BAD_BATCH,
  SOURCE_UNREACHABLE,
  SOURCE_BEHIND,
  SOURCE_THROTTLED,
  SOURCE_WRITTEN,
  OPEN_TRANSACTION,
  NOT_STORED,
  RECORDS_NOT_COPIED,
  START_MISSING,
  WAS_COMPACTED,
  NOT_SHOWN,
  RECORDS_MISSED,
  TOMBSTONES_AT_RISK,
  GROUPS_NOT_COPIED,
  SETTINGS_NOT_COPIED,
  QUEUES_NOT_COPIED,
  SCHEMAS_NOT_COPIED,
  NOT_COMPARED,
  NAME_TAKEN,
  NOT_CREATED,
  NOT_ADOPTED,
  NO_TOPICS,
  NOT_MIRRORED,
  DIFFERS;

  private static final Set<String> STOPS =
      Set.of(
          SOURCE_DIVERGED.name(), SOURCE_REPLACED.name(), SOURCE_REFUSED.name(), BAD_BATCH.name());

  public MirrorNote note(String message) {
    return MirrorNote.newBuilder().setCode(name()).setMessage(message).build();
  }

  /** The topic is empty if the gap concerns the whole mirror. */
  public MirrorGap gap(MirrorGapKind kind, String topic, String message) {
    return MirrorGap.newBuilder().setKind(kind).setTopic(topic).setNote(note(message)).build();
  }

  public boolean isOf(MirrorNote note) {
    return note.getCode().equals(name());
  }

  /** Whether the copy goes on, but may differ from the source for good. */
  public static boolean isLoss(MirrorNote note) {
    return RECORDS_MISSED.isOf(note) || TOMBSTONES_AT_RISK.isOf(note) || WAS_COMPACTED.isOf(note);
  }

  /** Whether waiting does not help. */
  public static boolean stops(MirrorNote note) {
    return STOPS.contains(note.getCode());
  }
}
