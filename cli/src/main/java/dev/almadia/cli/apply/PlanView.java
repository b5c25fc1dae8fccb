// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.apply;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import dev.almadia.cli.apply.TopicChange.Action;
import dev.almadia.cli.apply.TopicChange.Difference;
import dev.almadia.cli.text.OffsetCounts;
import dev.almadia.cli.text.Units;
import dev.almadia.v1.RetentionImpact;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** Formats a plan for people and as JSON. */
final class PlanView {
  /** A longer name does not widen the other lines. */
  private static final int NAME_COLUMNS_MAX = 30;

  private final List<TopicChange> changes;
  private final int declared;

  PlanView(List<TopicChange> changes, int declared) {
    this.changes = changes;
    this.declared = declared;
  }

  /** One line for each topic that changes. */
  String text() {
    int longest = changes.stream().mapToInt(change -> change.name().length()).max().orElse(1);
    String format = "%s %-" + Math.min(longest, NAME_COLUMNS_MAX) + "s  %s\n";
    StringBuilder text = new StringBuilder();
    for (TopicChange change : changes) {
      String sign =
          switch (change.action()) {
            case CREATE -> "+";
            case UPDATE -> "~";
            case DELETE -> "-";
          };
      text.append(String.format(Locale.ROOT, format, sign, change.name(), details(change)));
    }
    return text.toString();
  }

  private static String details(TopicChange change) {
    if (change.action() == Action.DELETE) {
      return "deletes the topic with " + loss(change.loss());
    }
    List<String> parts = new ArrayList<>();
    for (Difference difference : change.differences()) {
      String from = change.action() == Action.CREATE ? "" : shown(difference.from()) + " -> ";
      parts.add(difference.key() + " " + from + shown(difference.to()));
    }
    return String.join(", ", parts)
        + (change.removesRecords() ? "; removes " + loss(change.loss()) : "")
        + (change.startsCompaction() ? "; removes all but the newest record of each key" : "");
  }

  private static String shown(@Nullable String value) {
    if (value == null) {
      return "(none)";
    }
    return value.matches("[\\w./@:-]+") ? value : "'" + value + "'";
  }

  private static String loss(RetentionImpact loss) {
    int unknown = loss.getUnknownPartitionsCount();
    return OffsetCounts.records(loss.getRecords())
        + " ("
        + Units.bytes(loss.getBytes())
        + ")"
        + (unknown == 0
            ? ""
            : " and an unknown amount in "
                + Units.count(unknown, "partition")
                + " without a leader");
  }

  String summary() {
    return String.format(
        Locale.ROOT,
        "plan: %,d to create, %,d to update, %,d to delete, %,d unchanged",
        count(Action.CREATE),
        count(Action.UPDATE),
        count(Action.DELETE),
        unchanged());
  }

  private long count(Action action) {
    return changes.stream().filter(change -> change.action() == action).count();
  }

  private long unchanged() {
    return declared - count(Action.CREATE) - count(Action.UPDATE);
  }

  JsonObject json() {
    JsonArray list = new JsonArray();
    changes.forEach(change -> list.add(json(change)));
    JsonObject plan = new JsonObject();
    plan.add("changes", list);
    plan.addProperty("unchanged", unchanged());
    return plan;
  }

  private static JsonObject json(TopicChange change) {
    JsonObject differences = new JsonObject();
    for (Difference difference : change.differences()) {
      JsonObject values = new JsonObject();
      values.addProperty("from", difference.from());
      values.addProperty("to", difference.to());
      differences.add(difference.key(), values);
    }
    JsonObject json = new JsonObject();
    json.addProperty("action", change.action().name().toLowerCase(Locale.ROOT));
    json.addProperty("topic", change.name());
    json.add("differences", differences);
    json.addProperty("destructive", change.isDestructive());
    json.addProperty("removedRecords", change.loss().getRecords());
    json.addProperty("removedBytes", change.loss().getBytes());
    json.addProperty("partitionsWithoutLeader", change.loss().getUnknownPartitionsCount());
    return json;
  }
}
