// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.schema.core;

import dev.almadia.internal.v1.StoredSchema;
import dev.almadia.schemas.ParsedSchema;
import dev.almadia.v1.SchemaReference;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/** Follows the references between stored schemas. */
final class References {
  private References() {}

  /**
   * These schemas and all that they use, each after its references. A chain may be long, so it does
   * not recurse.
   */
  static List<StoredSchema> closure(Registry registry, List<Integer> ids) {
    List<StoredSchema> ordered = new ArrayList<>();
    Set<Integer> seen = new HashSet<>();
    Deque<StoredSchema> path = new ArrayDeque<>();
    Deque<Iterator<Integer>> open = new ArrayDeque<>(List.of(ids.iterator()));
    while (!open.isEmpty()) {
      if (open.element().hasNext()) {
        int id = open.element().next();
        if (seen.add(id)) {
          path.push(registry.existing(id));
          open.push(path.element().getReferenceIdsList().iterator());
        }
      } else {
        open.pop();
        if (!path.isEmpty()) {
          ordered.add(path.pop());
        }
      }
    }
    return ordered;
  }

  static Map<String, ParsedSchema> byName(
      List<SchemaReference> references, List<Integer> ids, Map<Integer, ParsedSchema> parsed) {
    Map<String, ParsedSchema> byName = new LinkedHashMap<>();
    for (int i = 0; i < references.size(); i++) {
      byName.put(references.get(i).getName(), Objects.requireNonNull(parsed.get(ids.get(i))));
    }
    return byName;
  }

  /** Whether a schema directly refers to one of these versions of a subject. */
  static boolean refersTo(StoredSchema schema, String subject, Set<Integer> versions) {
    return schema.getReferencesList().stream()
        .anyMatch(reference ->
            versions.contains(reference.getVersion()) && reference.getSubject().equals(subject));
  }
}
