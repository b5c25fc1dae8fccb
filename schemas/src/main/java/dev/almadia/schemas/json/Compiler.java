// SPDX-License-Identifier: Apache-2.0
package dev.almadia.schemas.json;

import dev.almadia.schemas.InvalidSchemaException;
import dev.almadia.schemas.json.MetaSchema.Form;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Turns a schema's JSON into nodes, and resolves each {@code $ref} within the text and its
 * references. It first finds all subschemas and their names, and then gives each its rules. So a
 * chain of references needs no stack. The nodes of references are shared, and never changed.
 */
final class Compiler {
  private final Source source = new Source();
  private final boolean isNew;
  private final Steps steps;
  private final List<Json> found = new ArrayList<>();
  private final Map<String, Regex> patterns = new HashMap<>();
  private final Map<Json, Map<String, Json>> children = new HashMap<>();
  private final Map<Source, List<Source>> reachable = new HashMap<>();
  private long patternCharacters;

  Compiler(boolean isNew, Steps steps) {
    this.isNew = isNew;
    this.steps = steps;
  }

  /** Returns the root. */
  Node compile(Json json, Map<String, Resource> references) throws InvalidSchemaException {
    if (!json.is(Types.OBJECT | Types.BOOLEAN)) {
      throw new InvalidSchemaException("expected a schema, which is an object, true or false");
    }
    Node root = discover(json, null, true);
    check(json, Objects.requireNonNull(root.resource));
    String base = Objects.requireNonNull(root.resource).address;
    source.references.putAll(references);
    references.forEach((name, target) -> {
      source.references.putIfAbsent(Uris.resolve(base, name, steps), target);
      source.references.putIfAbsent(Uris.resolve("", name, steps), target);
    });
    for (int i = 0; i < found.size(); i++) {
      Node node = node(found.get(i));
      node.rules = new Keywords(this, node, found.get(i), steps).rules();
    }
    if (isNew) {
      refuseLoops();
    }
    return root;
  }

  /** About how many bytes of heap the nodes and patterns hold, once the validator has used them. */
  long weight() {
    return 1_700L * found.size() + 500L * patterns.size() + 200L * patternCharacters;
  }

  /** The node of a subschema. What is no schema allows everything. */
  Node node(Json json) {
    if (json.is(Types.BOOLEAN) && !source.nodes.containsKey(json)) {
      return json.isTrue() ? Node.ANYTHING : Node.NOTHING;
    }
    return source.nodes.getOrDefault(json, Node.ANYTHING);
  }

  Regex pattern(String text, Json place) throws InvalidSchemaException {
    Regex pattern = patterns.get(text);
    if (pattern == null) {
      pattern = new Regex(text);
      steps.take(500 + 100L * pattern.size());
      patterns.put(text, pattern);
      patternCharacters += pattern.size();
    }
    if (isNew && pattern.fault() != null) {
      throw invalid(place, pattern.fault());
    }
    return pattern;
  }

  /** The rule of a {@code $ref}, {@code $recursiveRef} or {@code $dynamicRef}. */
  Rule reference(Json value, Resource from, boolean isDynamic) throws InvalidSchemaException {
    String address = value.string();
    String name = Uris.withoutFragment(address);
    String fragment = Uris.decode(Uris.fragment(address));
    Resource resource = name.isEmpty() ? from : resource(name, from);
    Node target = resource == null ? null : target(resource, fragment);
    if (resource != null && target != null) {
      return isDynamic && target.equals(resource.dynamicAnchors.get(fragment))
          ? new Rule.Dynamic(fragment, target)
          : new Rule.Also(target);
    }
    Draft meta = Draft.at(address);
    if (meta != null) {
      return new Rule.IsSchema(meta);
    }
    if (isNew) {
      throw invalid(
          value,
          resource == null
              ? Words.quoted(name) + " is unknown; register it, and add a reference with that name"
              : Words.quoted(address) + " leads to no schema");
    }
    return new Rule.Unresolved(address);
  }

  /**
   * @param mayName false below an unknown keyword, where {@code $id} and anchors are plain data
   */
  private Node discover(Json json, @Nullable Resource parent, boolean mayName)
      throws InvalidSchemaException {
    Node known = source.nodes.get(json);
    if (known != null) {
      return known;
    }
    Map<String, Json> keywords = json.members();
    steps.take(50 + 20L * keywords.size());
    Resource resource = parent != null && !mayName ? parent : enter(json, keywords, parent);
    Node node = new Node(resource);
    source.nodes.put(json, node);
    found.add(json);
    if (mayName) {
      anchor(node, resource, json, keywords);
    }
    for (Map.Entry<String, Json> keyword : keywords.entrySet()) {
      Form form = MetaSchema.form(keyword.getKey(), resource.draft);
      // Pydantic writes $defs without $schema, so under a draft whose meta-schema skips them.
      boolean isSkipped = form == Form.UNKNOWN && keyword.getKey().equals("$defs");
      List<Json> subschemas =
          MetaSchema.subschemas(isSkipped ? Form.SCHEMAS_BY_NAME : form, keyword.getValue());
      for (Json subschema : subschemas) {
        discover(subschema, resource, mayName);
        if (isSkipped && subschema.is(Types.OBJECT)) {
          check(subschema, resource);
        }
      }
    }
    return node;
  }

  /** The resource of a subschema: its parent's, unless it has an address of its own. */
  private Resource enter(Json json, Map<String, Json> keywords, @Nullable Resource parent)
      throws InvalidSchemaException {
    Draft outer = parent == null ? Draft.DEFAULT : parent.draft;
    Json dialect = keywords.get("$schema");
    Draft named = dialect == null || !dialect.is(Types.STRING) ? outer : Draft.at(dialect.string());
    if (named == null && dialect != null && parent == null && isNew) {
      throw invalid(
          dialect,
          Words.quoted(dialect.string())
              + " is not draft 4, 6, 7, 2019-09 or 2020-12;"
              + " use an address such as http://json-schema.org/draft-07/schema#");
    }
    Draft draft = named == null ? outer : named;
    String id = Uris.withoutFragment(string(keywords, draft == Draft.V4 ? "id" : "$id"));
    boolean isIgnored = !draft.isAtLeast(Draft.V2019) && keywords.containsKey("$ref");
    if (parent != null && (id.isEmpty() || isIgnored)) {
      return parent;
    }
    String address = Uris.resolve(parent == null ? "" : parent.address, id, steps);
    Resource resource = new Resource(source, address, json, draft);
    source.resources.putIfAbsent(address, resource);
    return resource;
  }

  private static void anchor(Node node, Resource resource, Json json, Map<String, Json> keywords) {
    Draft draft = resource.draft;
    // Connect's converter marks a recursive struct with draft 4's keyword, and names no draft.
    String id = string(keywords, draft != Draft.V4 && keywords.containsKey("$id") ? "$id" : "id");
    String plain =
        draft.isAtLeast(Draft.V2019) ? string(keywords, "$anchor") : Uris.decode(Uris.fragment(id));
    if (!plain.isEmpty()) {
      resource.anchors.putIfAbsent(plain, node);
    }
    String dynamic = draft == Draft.V2020 ? string(keywords, "$dynamicAnchor") : "";
    if (!dynamic.isEmpty()) {
      resource.anchors.putIfAbsent(dynamic, node);
      resource.dynamicAnchors.putIfAbsent(dynamic, node);
    }
    Json recursive = keywords.get("$recursiveAnchor");
    if (draft == Draft.V2019
        && recursive != null
        && recursive.isTrue()
        && json.equals(resource.root)) {
      resource.dynamicAnchors.put("", node);
    }
    if (!resource.dynamicAnchors.isEmpty()) {
      resource.source.dynamic.add(resource);
    }
  }

  private static String string(Map<String, Json> keywords, String name) {
    Json value = keywords.get(name);
    return value != null && value.is(Types.STRING) ? value.string() : "";
  }

  /** Looks in the text, then in its references, then in theirs. */
  private @Nullable Resource resource(String name, Resource from) {
    String address = Uris.resolve(from.address, name, steps);
    Resource near = named(from.source, name, address);
    if (near != null) {
      return near;
    }
    for (Source other : reachable.computeIfAbsent(from.source, Source::withReferences)) {
      steps.take(20 + address.length() / 8);
      Resource far = named(other, name, address);
      if (far != null) {
        return far;
      }
    }
    return null;
  }

  private static @Nullable Resource named(Source source, String name, String address) {
    Resource own = source.resources.get(address);
    return own != null ? own : source.references.getOrDefault(name, source.references.get(address));
  }

  private @Nullable Node target(Resource resource, String fragment) throws InvalidSchemaException {
    Node anchored = resource.anchors.get(fragment);
    if (anchored != null || !(fragment.isEmpty() || fragment.startsWith("/"))) {
      return anchored;
    }
    Json json = resource.root;
    Resource nearest = resource;
    String[] segments = fragment.split("/", -1);
    for (int i = 1; i < segments.length; i++) {
      Json child = children(json).get(segments[i].replace("~1", "/").replace("~0", "~"));
      if (child == null) {
        // Many tools write "#/" for the root.
        return fragment.equals("/") ? resource.source.nodes.get(json) : null;
      }
      json = child;
      Node passed = resource.source.nodes.get(json);
      nearest = passed == null || passed.resource == null ? nearest : passed.resource;
    }
    Node known = resource.source.nodes.get(json);
    if (known != null || !json.is(Types.OBJECT | Types.BOOLEAN)) {
      return known;
    }
    if (json.is(Types.OBJECT) && !source.nodes.containsKey(json)) {
      check(json, nearest);
    }
    return json.is(Types.BOOLEAN) ? node(json) : discover(json, nearest, false);
  }

  private void check(Json schema, Resource resource) throws InvalidSchemaException {
    MetaSchema.Fault fault = isNew ? MetaSchema.check(schema.node, resource.draft, steps) : null;
    if (fault != null) {
      String pointer = schema.pointer() + Words.pointer(fault.path());
      String problem = fault.problem() + " (draft " + resource.draft.label + ")";
      throw new InvalidSchemaException(pointer.isEmpty() ? problem : pointer + ": " + problem);
    }
  }

  private Map<String, Json> children(Json parent) {
    Map<String, Json> known = children.get(parent);
    if (known == null) {
      known = parent.members();
      List<Json> items = parent.items();
      steps.take(40L * (known.size() + items.size()));
      for (int i = 0; i < items.size(); i++) {
        known.put(Integer.toString(i), items.get(i));
      }
      children.put(parent, known);
    }
    return known;
  }

  /** Refuses references that only lead to each other. Other loops depend on the record. */
  private void refuseLoops() throws InvalidSchemaException {
    Set<Node> cleared = new HashSet<>();
    for (Json json : found) {
      Set<Node> chain = new HashSet<>();
      Node node = node(json);
      while (!cleared.contains(node)
          && node.rules.size() == 1
          && node.rules.get(0) instanceof Rule.Also also) {
        steps.take(10);
        if (!chain.add(node)) {
          throw invalid(json, "its $ref leads in a circle, and never to a schema");
        }
        node = also.node();
      }
      cleared.addAll(chain);
    }
  }

  private static InvalidSchemaException invalid(Json place, String problem) {
    String pointer = place.pointer();
    return new InvalidSchemaException(pointer.isEmpty() ? problem : pointer + ": " + problem);
  }
}
