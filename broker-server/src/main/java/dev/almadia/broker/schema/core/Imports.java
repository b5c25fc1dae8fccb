// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.schema.core;

import com.google.protobuf.ByteString;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.internal.v1.StoredSchema;
import dev.almadia.internal.v1.StoredVersion;
import dev.almadia.schemas.SchemaLimits;
import dev.almadia.v1.ImportSchemasRequest;
import dev.almadia.v1.ImportSchemasResponse;
import dev.almadia.v1.Record;
import dev.almadia.v1.Schema;
import dev.almadia.v1.SchemaVersion;
import dev.almadia.v1.SubjectConfig;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Copies versions of another registry with their ids. */
public final class Imports {
  private static final int VERSIONS_MAX = 10_000;

  private static final String FREE_ID =
      "delete that schema's versions softly and then permanently, and import with --reuse-deleted-ids";

  private Imports() {}

  public static Decision<Change<ImportSchemasResponse>> copy(
      Registry before, ParsedSchemas cache, ImportSchemasRequest request) {
    if (request.getVersionsCount() + request.getConfigsCount() > 2 * VERSIONS_MAX
        || request.getVersionsCount() > VERSIONS_MAX) {
      return Decision.refuse(
          SchemaErrors.limit("versions in one import", VERSIONS_MAX, "send them in parts"));
    }
    ImportSchemasResponse.Builder result = ImportSchemasResponse.newBuilder();
    List<Record> all = new ArrayList<>();
    Registry registry = before;
    for (SchemaVersion version : request.getVersionsList()) {
      Decision<List<Record>> rows = rowsOf(registry, cache, version, request.getReuseDeletedIds());
      if (rows.isRefused()) {
        addConflict(
            result,
            SchemaErrors.quoted(version.getSubject()) + " version " + version.getVersion(),
            rows.error());
      } else if (rows.value().isEmpty()) {
        result.setKnownVersions(result.getKnownVersions() + 1);
      } else {
        result.setCopiedVersions(result.getCopiedVersions() + 1);
        all.addAll(rows.value());
        registry = registry.with(rows.value());
      }
    }
    for (SubjectConfig config : request.getConfigsList()) {
      Decision<Ok> check = SubjectConfigs.check(config);
      SubjectConfig own = before.config(config.getSubject());
      if (check.isRefused()) {
        addConflict(
            result, "the config of " + SchemaErrors.quoted(config.getSubject()), check.error());
        continue;
      }
      SubjectConfig merged = own.toBuilder().mergeFrom(config).setMode(own.getMode()).build();
      if (!merged.equals(own)) {
        all.add(Rows.config(merged));
      }
    }
    if (request.getMaxId() > registry.totals().maxId()) {
      all.add(Rows.maxId(request.getMaxId()));
    }
    return Decision.accept(
        new Change<>(result.getConflictsCount() == 0 ? all : List.of(), result.build()));
  }

  private static void addConflict(
      ImportSchemasResponse.Builder result, String what, BrokerError error) {
    if (result.getConflictsCount() < SchemaLimits.FINDINGS) {
      result.addConflicts(what + ": " + error.message());
    }
  }

  /** The rows that add one version; none if it is there. */
  static Decision<List<Record>> rowsOf(
      Registry registry, ParsedSchemas cache, SchemaVersion version, boolean reuseDeletedIds) {
    if (version.getVersion() < 1) {
      return Decision.refuse(SchemaErrors.invalidVersion(version.getVersion()));
    }
    if (version.getSchema().getId() < 1) {
      return Decision.refuse(SchemaErrors.invalidSchema("an import needs its id"));
    }
    List<Record> rows = new ArrayList<>();
    return SubjectNames.check(version.getSubject())
        .then(ok -> Candidate.existing(registry, cache, version.getSchema()))
        .then(candidate ->
            addSchema(registry, candidate.stored(), version.getSchema(), reuseDeletedIds)
                .map(rows::addAll))
        .then(added -> addVersion(registry, version).map(rows::addAll))
        .map(added -> rows);
  }

  private static Decision<List<Record>> addSchema(
      Registry registry, StoredSchema parsed, Schema sent, boolean reuseDeletedIds) {
    int id = sent.getId();
    StoredSchema row = registry.row(id);
    boolean isLive = registry.schema(id) != null;
    boolean isSame = row != null && Identities.of(row).equals(Identities.of(parsed));
    if (row != null && !isSame && (isLive || !reuseDeletedIds)) {
      return Decision.refuse(
          SchemaErrors.notPermitted(
              isLive
                  ? "The id "
                      + id
                      + " names another schema here; 'almadia schemas get --id "
                      + id
                      + "' shows it. If no record has it, "
                      + FREE_ID
                  : "The id "
                      + id
                      + " named another schema here. If no record has it, use 'almadia schemas import --reuse-deleted-ids'"));
    }
    if (isLive) {
      return Decision.accept(List.of());
    }
    ByteString guid = Identities.guidOf(sent.getGuid());
    if (guid == null && !sent.getGuid().isEmpty()) {
      return Decision.refuse(SchemaErrors.invalidSchema("its GUID is no UUID"));
    }
    // An id that returns keeps its GUID, which would otherwise be forgotten.
    ByteString wanted = row != null && !reuseDeletedIds ? row.getGuid() : guid;
    // It can only return with the metadata that it had, even if that is malformed.
    return (isSame ? Decision.ok() : Annotations.of(parsed).check())
        .then(ok -> guidFor(registry, parsed, wanted, reuseDeletedIds))
        .map(given -> List.of(Rows.schema(parsed.toBuilder().setId(id).setGuid(given).build())));
  }

  private static Decision<ByteString> guidFor(
      Registry registry,
      StoredSchema schema,
      @Nullable ByteString wanted,
      boolean reuseDeletedIds) {
    if (wanted == null) {
      return Decision.accept(Identities.newGuid(registry, schema));
    }
    StoredSchema live = registry.schemaWithGuid(wanted);
    if (live != null && Identities.of(live).equals(Identities.of(schema))) {
      return Decision.accept(Identities.newGuid(registry, schema));
    }
    StoredSchema other =
        live != null || reuseDeletedIds ? live : registry.otherWithGuid(wanted, schema);
    return other == null
        ? Decision.accept(wanted)
        : Decision.refuse(
            SchemaErrors.notPermitted(
                "Its GUID belongs to another schema here, with id "
                    + other.getId()
                    + ". If no record has it, "
                    + (live == null ? "import with --reuse-deleted-ids" : FREE_ID)));
  }

  private static Decision<List<Record>> addVersion(Registry registry, SchemaVersion version) {
    String name = version.getSubject();
    int number = version.getVersion();
    Subject subject = registry.subject(name);
    StoredVersion own = subject == null ? null : subject.versions().get(number);
    if (own == null) {
      StoredVersion copy =
          StoredVersion.newBuilder()
              .setId(version.getSchema().getId())
              .setDeleted(version.getDeleted())
              .setCreateTimeMs(version.getCreateTimeMs())
              .build();
      return Registrations.checkRoom(subject, number)
          .map(ok -> List.of(Rows.version(name, number, copy)));
    }
    if (own.getId() != version.getSchema().getId()) {
      return Decision.refuse(
          SchemaErrors.notPermitted(
              "Version "
                  + number
                  + " has the id "
                  + own.getId()
                  + " here; delete it softly and then permanently, and import again"));
    }
    return Decision.accept(
        version.getDeleted() && !own.getDeleted()
            ? List.of(Rows.version(name, number, own.toBuilder().setDeleted(true).build()))
            : List.of());
  }
}
