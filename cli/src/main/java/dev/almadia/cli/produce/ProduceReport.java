// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.produce;

import com.google.gson.JsonObject;
import dev.almadia.cli.common.Console;
import dev.almadia.cli.common.Errors;
import dev.almadia.cli.common.GlobalOptions;
import dev.almadia.cli.common.Output;
import dev.almadia.cli.text.Table;
import dev.almadia.cli.text.Units;
import dev.almadia.client.AlmadiaException;
import java.util.Locale;

/** Prints the summary of a run of {@code produce}. */
record ProduceReport(Console console, GlobalOptions global, String topic) {
  static final String NOTHING_SENT = "nothing was sent";

  /** The rate of fewer records only measures the time to connect. */
  private static final int RATE_RECORDS_MIN = 100;

  void checked(long records, long bytes) {
    console.say(
        (Units.records(records) + " checked, " + Units.bytes((double) bytes) + " read; ")
            + (NOTHING_SENT + " (--dry-run)"));
    if (global.output != null) {
      JsonObject tree = new JsonObject();
      tree.addProperty("topic", topic);
      tree.addProperty("checked", records);
      tree.addProperty("bytes", bytes);
      Table table = new Table("CHECKED", "BYTES");
      table.row(records, bytes);
      new Output(console, global).tree(tree, table);
    }
  }

  void sent(DeliveryTally tally, long leftOut, long bytes, double seconds) {
    AlmadiaException failure = tally.firstFailure();
    if (failure != null) {
      console.say(
          Errors.line("produce " + topic + " (line " + tally.firstFailedLine() + ")", failure));
      if (global.verbose) {
        Errors.details(failure).forEach(console::say);
      }
    }
    double rate = seconds > 0 ? tally.acknowledged() / seconds : 0;
    String failed =
        tally.notApplied() + tally.unknown() == 0
            ? ""
            : String.format(
                Locale.ROOT,
                "; NOT acknowledged: %s not applied, %s with unknown outcome",
                Units.count(tally.notApplied()),
                Units.count(tally.unknown()));
    console.say(
        String.format(
            Locale.ROOT,
            "%s acknowledged%s%s, %s read, %.2f s%s%s",
            Units.records(tally.acknowledged()),
            tally.duplicates() == 0
                ? ""
                : ", " + Units.count(tally.duplicates()) + " of them were already stored",
            leftOut == 0 ? "" : ", " + Units.count(leftOut) + " skipped as already stored",
            Units.bytes((double) bytes),
            seconds,
            rate < 1 || tally.acknowledged() < RATE_RECORDS_MIN
                ? ""
                : ", " + Units.count((long) rate) + " records/s",
            failed));
    if (global.output != null) {
      JsonObject tree = new JsonObject();
      tree.addProperty("topic", topic);
      tree.addProperty("acknowledged", tally.acknowledged());
      tree.addProperty("duplicates", tally.duplicates());
      tree.addProperty("notApplied", tally.notApplied());
      tree.addProperty("unknown", tally.unknown());
      tree.addProperty("leftOut", leftOut);
      tree.addProperty("bytes", bytes);
      tree.addProperty("seconds", seconds);
      Table table = new Table("ACKNOWLEDGED", "NOT APPLIED", "UNKNOWN", "BYTES", "SECONDS");
      table.row(
          tally.acknowledged(),
          tally.notApplied(),
          tally.unknown(),
          bytes,
          String.format(Locale.ROOT, "%.2f", seconds));
      new Output(console, global).tree(tree, table);
    }
  }

  void unfinished(long line, boolean isOneBatch) {
    console.say(
        ("line " + line + " has no line end yet, so more of it may come: ")
            + (isOneBatch ? "the input" : "it")
            + " was not sent; the next run sends it when it has one");
  }
}
