// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.schema.core;

import com.google.common.collect.Iterators;
import dev.almadia.v1.ExportSchemasRequest;
import dev.almadia.v1.ExportSchemasResponse;
import dev.almadia.v1.Record;
import dev.almadia.v1.SubjectConfig;
import java.util.HexFormat;
import java.util.Iterator;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** The rules of ExportSchemas, for one request and the subjects that its caller may read. */
public record Exports(ExportSchemasRequest request, Predicate<String> mayRead) {
  /** Whether the request asks for a further page of this state. */
  public boolean continues(LogState state) {
    return !request.getHasAll() && request.getEtag().startsWith(nameOf(state));
  }

  public ExportSchemasResponse page(LogState state) {
    Registry registry = state.registry();
    List<String> hidden =
        Stream.concat(
                registry.subjectNames().stream(), registry.configs().map(SubjectConfig::getSubject))
            .filter(mayRead.negate())
            .distinct()
            .toList();
    String etag = nameOf(state) + hidden.hashCode();
    var page = ExportSchemasResponse.newBuilder().setEtag(etag).setHiddenSubjects(hidden.size());
    boolean isKnown = etag.equals(request.getEtag());
    if (isKnown && request.getHasAll()) {
      return page.build();
    }
    Iterator<Record> rows =
        Iterators.filter(registry.records().iterator(), row -> mayRead.test(Rows.subjectOf(row)));
    Iterators.advance(rows, isKnown ? Math.max(0, request.getKnownRows()) : 0);
    return page.addAllRows(Rows.page(rows)).setMore(rows.hasNext()).build();
  }

  private static String nameOf(LogState state) {
    return HexFormat.of().formatHex(state.lastMark().getRandom().toByteArray()) + "/";
  }
}
