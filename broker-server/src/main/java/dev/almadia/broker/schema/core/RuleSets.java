// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.schema.core;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.almadia.broker.core.Decision;
import java.util.List;

/**
 * Makes sure that clients run the rules of a new version. Confluent's registry writes a rule's kind
 * and mode out, and Python's serializer silently skips a rule that lacks one. Stored rules stay as
 * they are, because a reader must not undo what the writer has skipped.
 */
final class RuleSets {
  private RuleSets() {}

  /** Takes a rule set that has the right shape. */
  static Decision<String> completed(String json) {
    if (!(JsonParser.parseString(json) instanceof JsonObject set)) {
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

  private static String text(JsonObject rule, String field, String otherwise) {
    return rule.has(field) ? rule.get(field).getAsString() : otherwise;
  }
}
