// SPDX-License-Identifier: Apache-2.0
package dev.almadia.schemas.json;

import com.networknt.schema.Error;
import com.networknt.schema.path.NodePath;
import dev.almadia.schemas.MismatchException;
import java.util.ArrayList;
import java.util.List;

/**
 * A value that breaks a rule. Most failures are those of alternatives, so the text comes later.
 *
 * @param detail the name of a missing property, or the problem if the rule alone does not tell it
 */
record Failure(Rule rule, NodePath path, String detail) {
  /** The failure in an error that the validator reports for the node's translation. */
  static Failure of(Error error, Node node) {
    Object[] arguments = error.getArguments();
    if (arguments != null && arguments.length == 1 && arguments[0] instanceof Failure failure) {
      return failure;
    }
    String keyword = error.getKeyword();
    // Translation writes 'contains' with two more keywords, and in older drafts inside 'not'.
    boolean isContains =
        keyword.endsWith("Contains") || (keyword.equals("not") && error.getSchemaNode().has("not"));
    String wanted = isContains ? "contains" : keyword;
    Rule rule =
        node.rules.stream()
            .filter(candidate -> Translation.keyword(candidate).equals(wanted))
            .findFirst()
            .orElse(new Rule.Also(node));
    NodePath path = error.getInstanceLocation();
    String property = String.valueOf(error.getProperty());
    return switch (keyword) {
      case "required" -> new Failure(rule, path, property);
      case "propertyNames" ->
          new Failure(rule, path.append(property), "its name does not match 'propertyNames'");
      case "not" -> new Failure(rule, path, "it matches what 'not' forbids");
      case "oneOf" -> new Failure(rule, path, "more than one");
      default -> new Failure(rule, path, "it does not match '" + keyword + "'");
    };
  }

  /** If only one alternative is of the value's type and tag, its failure is the result. */
  static Failure ofAlternatives(Rule.Choice choice, NodePath path, List<Failure> failures) {
    int otherTypes = 0;
    List<Failure> sameType = new ArrayList<>();
    for (Failure failure : failures) {
      if (failure.rule instanceof Rule.Type type && failure.path.equals(path)) {
        otherTypes |= type.types();
      } else {
        sameType.add(failure);
      }
    }
    List<Failure> sameTag =
        sameType.size() == 1
            ? sameType
            : sameType.stream().filter(failure -> !(failure.rule instanceof Rule.Values)).toList();
    if (sameType.isEmpty()) {
      return new Failure(new Rule.Type(otherTypes), path, "");
    }
    return sameTag.size() == 1 ? sameTag.get(0) : new Failure(choice, path, "none");
  }

  Error toError() {
    return Error.builder()
        .keyword(Translation.OWN)
        .instanceLocation(path)
        .messageSupplier(() -> "")
        .arguments(this)
        .build();
  }

  MismatchException toException() {
    String missing = rule instanceof Rule.Required ? Words.segment(detail) : "";
    return new MismatchException(Words.pointer(path) + missing, problem());
  }

  private String problem() {
    return switch (rule) {
      case Rule.Type type ->
          type.types() == 0
              ? "the schema does not allow it"
              : "expected " + Types.describe(type.types());
      case Rule.Values values -> {
        String choice = values.values().size() == 1 ? "" : "one of ";
        yield values.values().isEmpty()
            ? "the schema does not allow it"
            : "expected " + choice + Words.some(values.values().keySet());
      }
      case Rule.Bound bound -> "expected " + bound.describe();
      case Rule.MultipleOf multiple -> "expected " + multiple.describe();
      case Rule.Size size -> "expected " + size.describe();
      case Rule.Matches matches ->
          "expected a string that matches " + Words.quoted(matches.pattern().text());
      case Rule.Required _ -> "the required property is missing";
      case Rule.Contains contains -> {
        String most = contains.max() == Long.MAX_VALUE ? "" : " and at most " + contains.max();
        yield "expected at least " + contains.min() + most + " of its items to match 'contains'";
      }
      case Rule.Choice choice ->
          "it matches " + detail + " of the alternatives of " + choice.keyword();
      default -> detail;
    };
  }
}
