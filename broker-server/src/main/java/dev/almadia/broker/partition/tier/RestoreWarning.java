// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.tier;

import java.util.List;
import java.util.stream.Stream;

/** A risk in a partition's folder. Unlike a gap, it does not make a restore incomplete. */
public enum RestoreWarning {
  UNCHECKED_INDEX(
      "has older segments whose indexes could not be checked without their manifest;"
          + " a damaged index can hide records, so put the manifest back if you can"),
  UNLISTED_RECORDS(
      "has later records in the object store, which are left out because no manifest lists them;"
          + " a running source lists them within a minute. If a manifest was deleted, put it back");

  private final String text;

  RestoreWarning(String text) {
    this.text = text;
  }

  /** One sentence for each kind of warning that a topic's partitions have. */
  public static List<String> sentences(String topic, Stream<RestoreWarning> warnings) {
    return warnings.distinct().sorted().map(one -> "topic '" + topic + "' " + one.text).toList();
  }
}
