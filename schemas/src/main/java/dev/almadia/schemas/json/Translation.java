// SPDX-License-Identifier: Apache-2.0
package dev.almadia.schemas.json;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.JsonSerializable;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.jsontype.TypeSerializer;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.DecimalNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.POJONode;
import com.networknt.schema.ExecutionContext;
import com.networknt.schema.Schema;
import com.networknt.schema.SchemaContext;
import com.networknt.schema.SchemaLocation;
import com.networknt.schema.SchemaRegistry;
import com.networknt.schema.SchemaRegistryConfig;
import com.networknt.schema.dialect.Dialect;
import com.networknt.schema.dialect.Dialects;
import com.networknt.schema.keyword.AbstractKeyword;
import com.networknt.schema.keyword.AbstractKeywordValidator;
import com.networknt.schema.keyword.KeywordValidator;
import com.networknt.schema.path.NodePath;
import java.io.IOException;
import java.util.List;
import java.util.Locale;

/**
 * Writes a node as a schema of draft 2020-12 for networknt's validator. Each subschema and {@code
 * $ref} becomes the keyword {@link #OWN}, which calls {@link Validator} back. So the library loads
 * no address, meets no malformed keyword of an imported schema, and makes no step that is not
 * counted.
 */
final class Translation {
  /** Its value is a {@link Rule}. */
  static final String OWN = "almadia";

  private static final JsonNodeFactory NODES = JsonNodeFactory.instance;
  private static final SchemaContext CONTEXT = context();

  private Translation() {}

  static Schema of(Node node) {
    Schema schema = node.translation;
    if (schema == null) {
      schema = CONTEXT.newSchema(SchemaLocation.DOCUMENT, keywords(node), null);
      node.translation = schema;
    }
    return schema;
  }

  /** The library's keyword that reports the rule's failure. */
  static String keyword(Rule rule) {
    return switch (rule) {
      case Rule.Bound bound ->
          (bound.isExclusive() ? "exclusiveM" : "m") + (bound.isUpper() ? "aximum" : "inimum");
      case Rule.Size size -> {
        String many = size.subject() == Types.ARRAY ? "Items" : "Properties";
        yield (size.isUpper() ? "max" : "min") + (size.subject() == Types.STRING ? "Length" : many);
      }
      case Rule.Choice choice -> choice.keyword();
      case Rule.Type type -> type.types() == 0 ? OWN : "type";
      case Rule.Matches _ -> "pattern";
      case Rule.Required _ -> "required";
      case Rule.Contains _ -> "contains";
      case Rule.Names _ -> "propertyNames";
      default -> rule instanceof Rule.Not ? "not" : OWN;
    };
  }

  private static ObjectNode keywords(Node node) {
    ObjectNode schema = NODES.objectNode();
    for (Rule rule : node.rules) {
      // The errors of alternatives must not mix with others, so they get a node of their own.
      boolean isApart = rule instanceof Rule.Choice && node.rules.size() > 1;
      ObjectNode part = isApart ? link(Node.of(rule)) : keywords(rule);
      if (part.properties().stream().anyMatch(keyword -> schema.has(keyword.getKey()))) {
        schema.withArrayProperty("allOf").add(part.has(OWN) ? part : link(Node.of(rule)));
      } else {
        schema.setAll(part);
      }
    }
    return schema;
  }

  private static ObjectNode keywords(Rule rule) {
    ObjectNode schema = NODES.objectNode();
    String keyword = keyword(rule);
    switch (rule) {
      case Rule.Type type when type.types() != 0 ->
          List.of(Types.describe(type.types()).split(" or "))
              .forEach(schema.putArray(keyword)::add);
      case Rule.Bound bound -> schema.set(keyword, DecimalNode.valueOf(bound.limit()));
      case Rule.Size size -> schema.put(keyword, count(size.limit()));
      case Rule.Matches matches -> schema.put(keyword, matches.pattern().text());
      case Rule.Required required -> required.names().forEach(schema.putArray(keyword)::add);
      case Rule.Choice _ -> schema.set(keyword, links(rule.nodes()));
      case Rule.Names _, Rule.Not _ -> schema.set(keyword, link(rule.nodes().get(0)));
      case Rule.If test -> {
        schema.set("if", link(test.condition()));
        schema.set("then", link(test.then()));
        schema.set("else", link(test.otherwise()));
      }
      case Rule.Dependent dependent ->
          schema.putObject("dependentSchemas").set(dependent.name(), link(dependent.node()));
      case Rule.Unevaluated rest -> {
        String what = rest.subject() == Types.ARRAY ? "Items" : "Properties";
        schema.set("unevaluated" + what, link(rest.node()));
      }
      case Rule.Contains contains -> {
        // Before 2020-12 it evaluates nothing, and a double negation forgets what it evaluated.
        ObjectNode inner = contains.evaluates() ? schema : schema.putObject("not").putObject("not");
        // The library takes crossed limits for a fault of the schema. No array has this many items.
        boolean isCrossed = contains.min() > contains.max();
        inner.put("minContains", count(isCrossed ? Long.MAX_VALUE : contains.min()));
        inner.put("maxContains", count(isCrossed ? Long.MAX_VALUE : contains.max()));
        inner.set(keyword, link(contains.node()));
      }
      case Rule.Items items -> {
        if (!items.prefix().isEmpty()) {
          schema.set("prefixItems", links(items.prefix()));
        }
        if (items.rest() != null) {
          schema.set("items", link(items.rest()));
        }
      }
      case Rule.Properties properties -> {
        properties
            .named()
            .forEach((name, node) -> schema.withObjectProperty("properties").set(name, link(node)));
        properties
            .patterns()
            .forEach((pattern, node) ->
                schema.withObjectProperty("patternProperties").set(pattern.text(), link(node)));
        if (properties.others() != null) {
          schema.set("additionalProperties", link(properties.others()));
        }
      }
      default -> schema.putPOJO(OWN, new Unprinted(rule));
    }
    return schema;
  }

  private static int count(long count) {
    return (int) Math.min(count, Integer.MAX_VALUE);
  }

  private static ObjectNode link(Node node) {
    return NODES.objectNode().putPOJO(OWN, new Unprinted(new Rule.Also(node)));
  }

  private static ArrayNode links(List<Node> nodes) {
    return NODES.arrayNode().addAll(nodes.stream().map(Translation::link).toList());
  }

  private static SchemaContext context() {
    Dialect dialect = Dialect.builder(Dialects.getDraft202012()).keyword(new Own()).build();
    SchemaRegistryConfig config =
        SchemaRegistryConfig.builder()
            .locale(Locale.ENGLISH)
            .regularExpressionFactory(text -> {
              Regex regex = new Regex(text);
              return input -> regex.finds(input, Validator.currentSteps());
            })
            .build();
    SchemaContext context =
        new SchemaContext(
            dialect, SchemaRegistry.withDialect(dialect, b -> b.schemaRegistryConfig(config)));
    // The context keeps the first schema at an address for ever, so that is no user's.
    context.newSchema(SchemaLocation.DOCUMENT, NODES.objectNode(), null);
    return context;
  }

  /** The library prints schemas into some errors, and Jackson must not walk our nodes for that. */
  private static final class Unprinted extends JsonSerializable.Base {
    final Rule rule;

    Unprinted(Rule rule) {
      this.rule = rule;
    }

    @Override
    public void serialize(JsonGenerator out, SerializerProvider provider) throws IOException {
      out.writeNull();
    }

    @Override
    public void serializeWithType(
        JsonGenerator out, SerializerProvider provider, TypeSerializer types) throws IOException {
      out.writeNull();
    }
  }

  private static final class Own extends AbstractKeyword {
    Own() {
      super(OWN);
    }

    @Override
    public KeywordValidator newValidator(
        SchemaLocation location, JsonNode value, Schema parent, SchemaContext context) {
      Rule rule = ((Unprinted) ((POJONode) value).getPojo()).rule;
      return new AbstractKeywordValidator(this, value, location) {
        @Override
        public void validate(ExecutionContext run, JsonNode node, JsonNode root, NodePath path) {
          ((Validator.Run) run).apply(rule, node, path);
        }
      };
    }
  }
}
