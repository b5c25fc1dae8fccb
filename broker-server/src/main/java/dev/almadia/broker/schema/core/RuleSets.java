// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.schema.core;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.almadia.broker.core.Decision;
import dev.almadia.internal.v1.StoredSchema;
import java.util.List;
import java.util.function.Predicate;

/**
 * Makes sure that clients run the rules of a new version. Confluent's registry writes a rule's kind
 * and mode out, and Python's serializer silently skips a rule that lacks one. Stored rules stay as
 * they are, because a reader must not undo what the writer has skipped.
 */
final class RuleSets {
  private RuleSets() {}

  /** Takes a rule set that has the right shape. */
  static Decision<String> completed(String json) {
    if (json.isEmpty() || !(JsonParser.parseString(json) instanceof JsonObject set)) {
      return Decision.accept(json);
    }
    for (String list : List.of("migrationRules", "domainRules", "encodingRules")) {
      List<String> modes =
          list.equals("migrationRules")
              ? List.of("UPGRADE", "DOWNGRADE", "UPDOWN")
              : List.of("WRITE", "READ", "WRITEREAD");
      for (JsonElement item : set.has(list) ? set.getAsJsonArray(list) : new JsonArray()) {
        JsonObject rule = item.getAsJsonObject();
        String mode = text(rule, "mode", "WRITEREAD");
        if (!rule.has("name") || !rule.has("type") || !modes.contains(mode)) {
          return Decision.refuse(
              SchemaErrors.invalidSchema(
                  "each of its " + list + " needs a name, a type, and one of the modes " + modes));
        }
        rule.addProperty("mode", mode);
        rule.addProperty("kind", text(rule, "kind", "TRANSFORM"));
        if (rule.has("disabled")) {
          // Python takes the text "false" for true.
          rule.addProperty("disabled", rule.get("disabled").getAsBoolean());
        }
      }
    }
    return Annotations.canonical("ruleSet", set.toString());
  }

  /** What a registration stores for any rule set; the same text if it would be refused. */
  static String asStored(String json) {
    Decision<String> stored = new Annotations("", json).check().then(ok -> completed(json));
    return stored.isRefused() ? json : stored.value();
  }

  /** Complete rules never take the id of equal ones that lack their defaults. */
  static Predicate<StoredSchema> runningLike(StoredSchema sent) {
    boolean isComplete = !sent.getRuleSetJson().isEmpty() && !lacksDefaults(sent.getRuleSetJson());
    return other -> !isComplete || !lacksDefaults(other.getRuleSetJson());
  }

  private static boolean lacksDefaults(String json) {
    return !asStored(json).equals(json);
  }

  private static String text(JsonObject rule, String field, String otherwise) {
    return rule.has(field) ? rule.get(field).getAsString() : otherwise;
  }
}
