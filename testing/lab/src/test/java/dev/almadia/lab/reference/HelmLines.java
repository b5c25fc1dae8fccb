// SPDX-License-Identifier: Apache-2.0
package dev.almadia.lab.reference;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.yaml.snakeyaml.Yaml;

/** Lists the values of the Helm chart: their defaults, and what its schema lets them be. */
final class HelmLines {
  private final List<String> lines = new ArrayList<>();

  private HelmLines() {}

  static List<String> of(Path chart) throws IOException {
    HelmLines helm = new HelmLines();
    Object defaults = new Yaml().load(Files.readString(chart.resolve("values.yaml")));
    Map<?, ?> schema = new Yaml().load(Files.readString(chart.resolve("values.schema.json")));
    helm.addDefaults("helm values", defaults);
    helm.addSchema("helm values", schema, defaults);
    return helm.lines;
  }

  private void addDefaults(String name, Object value) {
    if (value instanceof Map<?, ?> map) {
      map.forEach((key, inner) -> addDefaults(name + "." + key, inner));
    } else {
      lines.add(InterfaceLines.sameWhenEmpty(name + " = " + value));
    }
  }

  private void addSchema(String name, Map<?, ?> schema, Object defaults) {
    lines.add(name);
    listOf(schema.get("type")).forEach(type -> lines.add(name + " takes " + type));
    listOf(schema.get("enum")).forEach(choice -> lines.add(name + " takes '" + choice + "'"));
    for (Object key : listOf(schema.get("required"))) {
      if (!mapOf(defaults).containsKey(key)) {
        lines.add(name + ": " + key + InterfaceLines.MUST);
      }
    }
    mapOf(schema.get("properties"))
        .forEach(
            (key, inner) -> addSchema(name + "." + key, mapOf(inner), mapOf(defaults).get(key)));
    if (schema.get("items") instanceof Map<?, ?> items) {
      addSchema(name + "[]", items, null);
    }
  }

  private static Map<?, ?> mapOf(Object value) {
    return value instanceof Map<?, ?> map ? map : Map.of();
  }

  private static List<?> listOf(Object value) {
    return value instanceof List<?> list ? list : value == null ? List.of() : List.of(value);
  }
}
