// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.schema.core;

import dev.almadia.broker.core.Decision;
import dev.almadia.broker.metadata.core.topics.PageRules;
import dev.almadia.internal.v1.StoredSchema;
import dev.almadia.internal.v1.StoredVersion;
import dev.almadia.v1.ListSchemasRequest;
import dev.almadia.v1.ListSchemasResponse;
import dev.almadia.v1.SchemaReference;
import dev.almadia.v1.SchemaVersion;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** One page of ListSchemas. Its token is the first version of the next page: "NUMBER/SUBJECT". */
public final class SchemaListing {
  private static final int PAGE_BYTES = 2 << 20;
  private static final Pattern TOKEN = Pattern.compile("(\\d{1,10})/(.+)", Pattern.DOTALL);

  private final Registry registry;
  private final SchemaQueries queries;
  private final ListSchemasRequest request;

  public SchemaListing(Registry registry, ParsedSchemas cache, ListSchemasRequest request) {
    this.registry = registry;
    this.queries = new SchemaQueries(registry, cache);
    this.request = request;
  }

  /** Lists the selected versions of the subjects that the caller may read. */
  public Decision<ListSchemasResponse> page(Predicate<String> mayRead) {
    Matcher token =
        TOKEN.matcher(request.getPageToken().isEmpty() ? "0/\0" : request.getPageToken());
    if (!token.matches()) {
      return Decision.refuse(PageRules.badToken(request.getPageToken()));
    }
    return PageRules.check(request.getPageSize())
        .then(ok -> checkNames())
        .then(ok -> from(token.group(2), Long.parseLong(token.group(1)), mayRead));
  }

  private Decision<?> checkNames() {
    if (request.getId() != 0 && registry.schema(request.getId()) == null) {
      return Decision.refuse(SchemaErrors.schemaNotFound("with id " + request.getId()));
    }
    return request.getSubject().isEmpty()
        ? Decision.ok()
        : SchemaQueries.subject(
            registry,
            request.getSubject(),
            request.getIncludeDeleted() || request.getDeletedOnly());
  }

  /** Which schemas the request selects. */
  private Decision<Predicate<StoredSchema>> schemaFilter() {
    Predicate<StoredSchema> hasId =
        schema -> request.getId() == 0 || schema.getId() == request.getId();
    if (!request.hasReferringTo()) {
      return Decision.accept(hasId);
    }
    SchemaReference target = request.getReferringTo();
    return SchemaQueries.version(registry, target.getSubject(), target.getVersion(), true)
        .map(version ->
            hasId.and(schema ->
                References.refersTo(schema, target.getSubject(), Set.of(version.getKey()))));
  }

  private Decision<ListSchemasResponse> from(
      String firstSubject, long firstVersion, Predicate<String> mayRead) {
    Decision<Predicate<StoredSchema>> filter = schemaFilter();
    if (filter.isRefused()) {
      return Decision.refuse(filter.error());
    }
    int size = request.getPageSize() == 0 ? PageRules.SIZE_DEFAULT : request.getPageSize();
    ListSchemasResponse.Builder page = ListSchemasResponse.newBuilder();
    long bytes = 0;
    for (String name :
        request.getSubject().isEmpty() ? registry.subjectNames() : List.of(request.getSubject())) {
      if (name.compareTo(firstSubject) < 0
          || !name.startsWith(request.getSubjectPrefix())
          || !mayRead.test(name)) {
        continue;
      }
      for (Map.Entry<Integer, StoredVersion> version :
          selected(Objects.requireNonNull(registry.subject(name)), filter.value())) {
        if (name.equals(firstSubject) && version.getKey() < firstVersion) {
          continue;
        }
        Decision<SchemaVersion> shown =
            queries.inFormat(
                SchemaQueries.shown(registry, name, version, request.getIncludeText()),
                request.getIncludeText() && request.getSerialized());
        if (shown.isRefused()) {
          return Decision.refuse(shown.error());
        }
        bytes += shown.value().getSerializedSize();
        if (page.getVersionsCount() == size
            || (page.getVersionsCount() > 0 && bytes > PAGE_BYTES)) {
          return Decision.accept(page.setNextPageToken(version.getKey() + "/" + name).build());
        }
        page.addVersions(shown.value());
      }
    }
    return Decision.accept(page.build());
  }

  private List<Map.Entry<Integer, StoredVersion>> selected(
      Subject subject, Predicate<StoredSchema> filter) {
    if (request.getLatestOnly() && request.getDeletedOnly() && subject.isLive()) {
      return List.of();
    }
    Stream<Map.Entry<Integer, StoredVersion>> versions =
        subject.versions().entrySet().stream()
            .filter(one ->
                request.getDeletedOnly()
                    ? one.getValue().getDeleted()
                    : request.getIncludeDeleted() || !one.getValue().getDeleted())
            .filter(one -> filter.test(registry.existing(one.getValue().getId())));
    Comparator<Map.Entry<Integer, StoredVersion>> liveLast =
        Comparator.comparing(one -> !one.getValue().getDeleted());
    return request.getLatestOnly()
        ? versions.max(liveLast.thenComparing(Map.Entry::getKey)).stream().toList()
        : versions.toList();
  }
}
