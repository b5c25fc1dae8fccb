// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.mirror;

import dev.almadia.broker.schema.core.ParsedSchemas;
import dev.almadia.broker.schema.core.Registrations;
import dev.almadia.broker.schema.core.Registry;
import dev.almadia.broker.schema.core.SubjectUse;
import dev.almadia.v1.ExportSchemasResponse;
import dev.almadia.v1.RegisterSchemaRequest;
import dev.almadia.v1.SchemaType;
import java.util.ArrayList;
import java.util.List;

/** The schemas of the source. Only it registers any. */
final class SourceRegistry {
  /** One version of a topic's subject. */
  record Registered(String subject, int id, String text, long timeMs) {}

  final List<Registered> versions = new ArrayList<>();
  private final ParsedSchemas parsed = new ParsedSchemas(ParsedSchemas.CACHE_BYTES);
  private Registry registry = Registry.EMPTY;

  static String subjectOf(String topic) {
    return topic + "-value";
  }

  void register(String topic, long nowMs) {
    String text =
        "{\"type\":\"record\",\"name\":\"R\",\"fields\":[{\"name\":\"f"
            + versions.size()
            + "\",\"type\":\"int\",\"default\":0}]}";
    var request = RegisterSchemaRequest.newBuilder().setSubject(subjectOf(topic));
    request.getSchemaBuilder().setType(SchemaType.SCHEMA_TYPE_AVRO).setText(text);
    registry =
        registry.with(
            new Registrations(registry, parsed, request.build())
                .register(nowMs, SubjectUse.ORDINARY)
                .value()
                .records());
    versions.add(new Registered(request.getSubject(), registry.totals().maxId(), text, nowMs));
  }

  ExportSchemasResponse export() {
    return ExportSchemasResponse.newBuilder()
        .setEtag("state-" + versions.size())
        .addAllRows(registry.records())
        .build();
  }
}
