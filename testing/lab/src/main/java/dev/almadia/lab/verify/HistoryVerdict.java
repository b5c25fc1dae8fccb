// SPDX-License-Identifier: Apache-2.0
package dev.almadia.lab.verify;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.common.Output;
import dev.almadia.cli.text.Table;
import dev.almadia.cli.text.Units;
import dev.almadia.history.History;
import dev.almadia.history.check.Anomaly;
import dev.almadia.history.check.Checks;
import dev.almadia.history.check.Vacuity;
import java.util.ArrayList;
import java.util.List;

/** Checks a history, prints the result, and returns the exit code. */
final class HistoryVerdict {
  /** With fewer a loss would be luck. */
  private static final long SUCCEEDED_MIN = 10;

  private final Output output;

  HistoryVerdict(Output output) {
    this.output = output;
  }

  /**
   * All of it.
   *
   * @param seen what was broken at once
   */
  int of(History history, List<Anomaly> seen) {
    List<Anomaly> anomalies = new ArrayList<>(seen);
    anomalies.addAll(Checks.all().check(history));
    Vacuity counts = Vacuity.of(history);
    List<String> tooLittle = counts.tooLittle(SUCCEEDED_MIN, 0);
    output.tree(json(counts, anomalies, tooLittle), () -> text(counts, anomalies, tooLittle));
    if (!anomalies.isEmpty()) {
      return ExitCode.UNHEALTHY;
    }
    return tooLittle.isEmpty() ? ExitCode.OK : ExitCode.PROVES_NOTHING;
  }

  private static JsonObject json(Vacuity counts, List<Anomaly> anomalies, List<String> tooLittle) {
    JsonObject operations = new JsonObject();
    counts
        .kinds()
        .forEach((kind, count) -> {
          JsonObject item = new JsonObject();
          item.addProperty("begun", count.begun());
          item.addProperty("succeeded", count.succeeded());
          operations.add(kind, item);
        });
    JsonArray broken = new JsonArray();
    for (Anomaly anomaly : anomalies) {
      JsonObject item = new JsonObject();
      item.addProperty("rule", anomaly.name());
      item.addProperty("guarantee", anomaly.guarantee());
      item.addProperty("text", anomaly.text());
      JsonArray ids = new JsonArray();
      anomaly.operationIds().forEach(ids::add);
      item.add("operations", ids);
      broken.add(item);
    }
    JsonArray reasons = new JsonArray();
    tooLittle.forEach(reasons::add);
    JsonObject tree = new JsonObject();
    tree.add("operations", operations);
    tree.add("broken", broken);
    tree.add("provesTooLittle", reasons);
    return tree;
  }

  private static String text(Vacuity counts, List<Anomaly> anomalies, List<String> tooLittle) {
    Table table = new Table("OPERATION", "BEGUN", "SUCCEEDED");
    counts
        .kinds()
        .forEach((kind, count) ->
            table.row(kind, Units.count(count.begun()), Units.count(count.succeeded())));
    StringBuilder text = new StringBuilder(table.render());
    anomalies.forEach(anomaly -> text.append("broken: ").append(anomaly).append('\n'));
    tooLittle.forEach(reason -> text.append("proves too little: ").append(reason).append('\n'));
    if (anomalies.isEmpty() && tooLittle.isEmpty()) {
      text.append("all checks passed: nothing lost, nothing twice, everything in order\n");
    }
    return text.toString();
  }
}
