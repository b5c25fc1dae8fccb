// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.schema.core;

import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.internal.v1.StoredSchema;
import dev.almadia.internal.v1.StoredVersion;
import dev.almadia.v1.Record;
import dev.almadia.v1.RegisterSchemaRequest;
import dev.almadia.v1.RegisterSchemaResponse;
import dev.almadia.v1.SchemaVersion;
import dev.almadia.v1.SubjectConfig;
import dev.almadia.v1.SubjectMode;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The rules of RegisterSchema. */
public final class Registrations {
  static final int VERSIONS_MAX = 10_000;

  private final Registry registry;
  private final ParsedSchemas cache;
  private final RegisterSchemaRequest request;
  private final @Nullable Subject subject;
  private final Map.@Nullable Entry<Integer, StoredVersion> latest;
  private final SubjectConfig config;
  private final IdSeries series;

  public Registrations(Registry registry, ParsedSchemas cache, RegisterSchemaRequest request) {
    this(registry, cache, request, IdSeries.NONE);
  }

  public Registrations(
      Registry registry, ParsedSchemas cache, RegisterSchemaRequest request, IdSeries series) {
    this.series = series;
    this.registry = registry;
    this.cache = cache;
    this.request = request;
    this.subject = registry.subject(request.getSubject());
    this.latest = subject == null ? null : subject.latest();
    this.config = SubjectConfigs.effective(registry, request.getSubject());
  }

  /** The answer if the subject has the schema already. Neither mode nor level matter then. */
  public Decision<Optional<RegisterSchemaResponse>> known() {
    if (subject == null || request.getSchema().getId() > 0) {
      return SubjectNames.check(request.getSubject()).map(ok -> Optional.empty());
    }
    return Candidate.existing(registry, cache, request.getSchema())
        .map(candidate ->
            ranking(candidate).best(subject, notCorrectedBy(candidate).and(this::isWanted)))
        .map(best -> best.map(one -> RegisterSchemaResponse.newBuilder().setVersion(one).build()));
  }

  /** Clients may skip a stored rule that lacks its defaults, so writing them out adds a version. */
  private Predicate<Map.Entry<Integer, StoredVersion>> notCorrectedBy(Candidate candidate) {
    Predicate<StoredSchema> runs = RuleSets.runningLike(candidate.stored());
    return version -> runs.test(registry.existing(version.getValue().getId()));
  }

  private boolean isWanted(Map.Entry<Integer, StoredVersion> version) {
    return !version.getValue().getDeleted()
        && (request.getVersion() <= 0 || request.getVersion() == version.getKey())
        && (!request.getAsLatest() || version.equals(latest));
  }

  private Ranking ranking(Candidate candidate) {
    return new Ranking(registry, cache, candidate, normalizes());
  }

  private boolean normalizes() {
    return request.getNormalize() || config.getNormalize();
  }

  public Decision<Change<RegisterSchemaResponse>> register(long nowMs, SubjectUse use) {
    return known()
        .then(known ->
            known
                .map(answer -> Decision.accept(Change.none(answer)))
                .orElseGet(() -> add(nowMs, use)));
  }

  private Decision<Change<RegisterSchemaResponse>> add(long nowMs, SubjectUse use) {
    boolean isImport = config.getMode() == SubjectMode.SUBJECT_MODE_IMPORT;
    return SubjectConfigs.checkWritable(registry, request.getSubject())
        .then(ok -> checkId(isImport))
        .then(ok ->
            isImport
                ? imported(nowMs)
                : Candidate.next(registry, cache, request.getSubject(), request.getSchema())
                    .then(candidate -> checked(numbered(candidate), nowMs, use)));
  }

  private Decision<Ok> checkId(boolean isImport) {
    if (isImport == (request.getSchema().getId() > 0)) {
      return Decision.ok();
    }
    String name = "Subject " + SchemaErrors.quoted(request.getSubject());
    return Decision.refuse(
        SchemaErrors.notPermitted(
            isImport
                ? name
                    + " is in mode IMPORT, so a new schema needs an id; set the mode READWRITE after the import"
                : name + " is not in mode IMPORT, so a schema cannot bring its id"));
  }

  private Decision<Change<RegisterSchemaResponse>> imported(long nowMs) {
    int number = request.getVersion() > 0 ? request.getVersion() : importedNumber();
    SchemaVersion version =
        SchemaVersion.newBuilder()
            .setSubject(request.getSubject())
            .setVersion(number)
            .setSchema(request.getSchema())
            .setCreateTimeMs(nowMs)
            .build();
    return Imports.rowsOf(registry, cache, version, false)
        .map(rows ->
            new Change<>(
                rows, answer(registry.with(rows), number).setCreated(!rows.isEmpty()).build()));
  }

  /** A repeated import without a version finds the version that it made. */
  private int importedNumber() {
    return Optional.ofNullable(subject)
        .flatMap(found ->
            SchemaQueries.newest(
                registry, found, false, schema -> schema.getId() == request.getSchema().getId()))
        .map(SchemaVersion::getVersion)
        .orElse(nextNumber(subject));
  }

  /** A soft-deleted version keeps its number. */
  static int nextNumber(@Nullable Subject subject) {
    return subject == null ? 1 : subject.versions().lastKey() + 1;
  }

  private Decision<Change<RegisterSchemaResponse>> checked(
      Candidate candidate, long nowMs, SubjectUse use) {
    int number = nextNumber(subject);
    if (request.getVersion() > 0 && request.getVersion() != number) {
      return Decision.refuse(
          SchemaErrors.invalidSchema(
              "the subject's next version is " + number + ", not " + request.getVersion()));
    }
    return checkRoom(subject, number)
        .then(ok ->
            new Compatibilities(registry, cache, request.getSubject(), use)
                .forRegistration(candidate))
        .then(found ->
            found.getCompatible()
                ? rowsOf(candidate, number, nowMs)
                    .map(rows ->
                        new Change<>(
                            rows,
                            answer(registry.with(rows), number)
                                .setCreated(true)
                                .addAllWarnings(found.getWarningsList())
                                .build()))
                : Decision.refuse(
                    SchemaErrors.incompatible(
                        request.getSubject(),
                        config.getCompatibility(),
                        found.getConflictsList())));
  }

  /** The number is negative if an imported one was the highest possible. */
  static Decision<Ok> checkRoom(@Nullable Subject subject, int number) {
    return number < 1 || (subject != null && subject.versions().size() >= VERSIONS_MAX)
        ? Decision.refuse(
            SchemaErrors.limit(
                "versions of a subject", VERSIONS_MAX, "delete old ones permanently"))
        : Decision.ok();
  }

  private Candidate numbered(Candidate candidate) {
    Annotations annotations = Annotations.of(candidate.stored());
    int number = nextNumber(subject);
    return candidate.with(
        request.getAsLatest()
            ? annotations.withNumber(Integer.toString(number))
            : annotations.renumbered(number));
  }

  private Decision<List<Record>> rowsOf(Candidate candidate, int number, long nowMs) {
    List<Record> rows = new ArrayList<>();
    StoredSchema schema = (normalizes() ? candidate.normalized() : candidate).stored();
    StoredSchema stored = ranking(candidate).shared().orElse(null);
    if (stored == null) {
      if (registry.totals().maxId() == Integer.MAX_VALUE) {
        return Decision.refuse(
            SchemaErrors.limit(
                "ids",
                Integer.MAX_VALUE,
                "an import has used the highest one, so only imports can add schemas"));
      }
      stored =
          schema.toBuilder()
              .setId(series.nextId(registry))
              .setSeries(series.hash())
              .setGuid(Identities.newGuid(registry, schema))
              .build();
      rows.add(Rows.schema(stored));
    }
    rows.add(
        Rows.version(
            request.getSubject(),
            number,
            StoredVersion.newBuilder().setId(stored.getId()).setCreateTimeMs(nowMs).build()));
    return Decision.accept(rows);
  }

  private RegisterSchemaResponse.Builder answer(Registry after, int number) {
    String name = request.getSubject();
    SchemaVersion.Builder version =
        SchemaQueries.shown(
            after, name, SchemaQueries.version(after, name, number, true).value(), true)
            .toBuilder();
    if (request.getValidateOnly() && registry.schema(version.getSchema().getId()) == null) {
      version.getSchemaBuilder().clearId().clearGuid();
    }
    return RegisterSchemaResponse.newBuilder().setVersion(version);
  }
}
