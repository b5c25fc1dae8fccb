// SPDX-License-Identifier: Apache-2.0
package dev.almadia.schemas.json;

import com.networknt.schema.Schema;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A schema or subschema: the rules that a value must all satisfy. Only its compiler changes it. */
final class Node {
  static final Node ANYTHING = of();
  static final Node NOTHING = of(new Rule.Type(0));

  /** Null for a node that no text contains. */
  final @Nullable Resource resource;

  List<Rule> rules = List.of();
  @Nullable Json defaultValue;

  /** Made at the first use. It is volatile because threads share nodes; two may both make it. */
  volatile @Nullable Schema translation;

  Node(@Nullable Resource resource) {
    this.resource = resource;
  }

  static Node of(Rule... rules) {
    Node node = new Node(null);
    node.rules = List.of(rules);
    return node;
  }
}
