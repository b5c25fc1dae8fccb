// SPDX-License-Identifier: Apache-2.0
package dev.almadia.raft.core;

/** The type of a log entry. Its number is stored and sent; never reuse one. */
public enum EntryKind {
  /** First entry of a leader's term: has no content and consumes no record offset. */
  NOOP(1),
  /** Content of the state machine; in a partition, one batch of records. */
  DATA(2),
  /** A membership configuration, effective when appended. */
  CONFIG(3),
  /** Moves the log start: earlier entries may be trimmed. */
  LOG_START(4),
  /**
   * State machine data other than records, such as a partition's producers; consumes no record
   * offset.
   */
  CONTROL(5),
  /** Records of a transaction. They take no offsets; a later data entry may name them. */
  STAGED(6),
  /**
   * Stands in for an entry that an operator has given up, because no replica could read it. It
   * keeps that entry's index, term, next offset and time.
   */
  LOST(7);

  private final int number;

  EntryKind(int number) {
    this.number = number;
  }

  public int number() {
    return number;
  }

  /**
   * The kind with this stored number.
   *
   * @throws NewerVersionException if a newer version made it
   * @throws IllegalArgumentException if no version did
   */
  public static EntryKind of(int number) {
    return switch (number) {
      case 1 -> NOOP;
      case 2 -> DATA;
      case 3 -> CONFIG;
      case 4 -> LOG_START;
      case 5 -> CONTROL;
      case 6 -> STAGED;
      case 7 -> LOST;
      default -> {
        if (number < 1) {
          throw new IllegalArgumentException("entry kind " + number);
        }
        throw new NewerVersionException("an entry of kind " + number);
      }
    };
  }

  /** Whether the entry brings records, and so waits while disks are nearly full. */
  public boolean hasRecords() {
    return this == DATA || this == STAGED;
  }
}
