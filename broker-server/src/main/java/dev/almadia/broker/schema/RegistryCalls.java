// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.schema;

import static dev.almadia.v1.Permission.PERMISSION_TOPIC_DESCRIBE;
import static dev.almadia.v1.Permission.PERMISSION_TOPIC_MANAGE;
import static dev.almadia.v1.Permission.PERMISSION_TOPIC_WRITE;
import static dev.almadia.v1.SchemaServiceGrpc.getCheckCompatibilityMethod;
import static dev.almadia.v1.SchemaServiceGrpc.getDeleteSchemaMethod;
import static dev.almadia.v1.SchemaServiceGrpc.getGetSchemaMethod;
import static dev.almadia.v1.SchemaServiceGrpc.getGetSubjectConfigMethod;
import static dev.almadia.v1.SchemaServiceGrpc.getImportSchemasMethod;
import static dev.almadia.v1.SchemaServiceGrpc.getListSchemasMethod;
import static dev.almadia.v1.SchemaServiceGrpc.getLookupSchemaMethod;
import static dev.almadia.v1.SchemaServiceGrpc.getPreviewSchemaDeleteMethod;
import static dev.almadia.v1.SchemaServiceGrpc.getRegisterSchemaMethod;
import static dev.almadia.v1.SchemaServiceGrpc.getUpdateSubjectConfigMethod;

import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import dev.almadia.broker.config.Bound;
import dev.almadia.broker.core.Caller;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Failures;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.schema.core.Change;
import dev.almadia.broker.schema.core.Compatibilities;
import dev.almadia.broker.schema.core.Deletes;
import dev.almadia.broker.schema.core.Exports;
import dev.almadia.broker.schema.core.IdSeries;
import dev.almadia.broker.schema.core.Imports;
import dev.almadia.broker.schema.core.LogState;
import dev.almadia.broker.schema.core.ParsedSchemas;
import dev.almadia.broker.schema.core.PartRule;
import dev.almadia.broker.schema.core.Registrations;
import dev.almadia.broker.schema.core.Registry;
import dev.almadia.broker.schema.core.SchemaErrors;
import dev.almadia.broker.schema.core.SchemaListing;
import dev.almadia.broker.schema.core.SchemaQueries;
import dev.almadia.broker.schema.core.SubjectConfigs;
import dev.almadia.broker.schema.core.SubjectNames;
import dev.almadia.broker.schema.core.SubjectUse;
import dev.almadia.broker.security.CallRights;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.v1.CheckCompatibilityRequest;
import dev.almadia.v1.CheckCompatibilityResponse;
import dev.almadia.v1.DeleteSchemaRequest;
import dev.almadia.v1.DeleteSchemaResponse;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.ExportSchemasRequest;
import dev.almadia.v1.ExportSchemasResponse;
import dev.almadia.v1.GetSchemaRequest;
import dev.almadia.v1.GetSchemaResponse;
import dev.almadia.v1.GetSubjectConfigRequest;
import dev.almadia.v1.GetSubjectConfigResponse;
import dev.almadia.v1.ImportSchemasRequest;
import dev.almadia.v1.ImportSchemasResponse;
import dev.almadia.v1.ListSchemasRequest;
import dev.almadia.v1.ListSchemasResponse;
import dev.almadia.v1.LookupSchemaRequest;
import dev.almadia.v1.LookupSchemaResponse;
import dev.almadia.v1.PreviewSchemaDeleteRequest;
import dev.almadia.v1.PreviewSchemaDeleteResponse;
import dev.almadia.v1.RegisterSchemaRequest;
import dev.almadia.v1.RegisterSchemaResponse;
import dev.almadia.v1.SubjectMode;
import dev.almadia.v1.UpdateSubjectConfigRequest;
import dev.almadia.v1.UpdateSubjectConfigResponse;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Serves the registry's RPCs: it checks rights, gets a state, and runs the pure rules on it. Any
 * thread.
 */
final class RegistryCalls {
  private final BrokerContext broker;
  private final SchemaLog log;
  private final ParsedSchemas cache;
  private final SubjectRights rights;
  private final SchemaWork work;

  /** The state of an export in pages, so that a registry which keeps changing can be read. */
  private final AtomicReference<@Nullable LogState> exported = new AtomicReference<>();

  RegistryCalls(BrokerContext broker, SchemaLog log, ParsedSchemas cache, TopicTurns turns) {
    this.broker = broker;
    this.log = log;
    this.cache = cache;
    this.rights = new SubjectRights(broker.access());
    this.work = new SchemaWork(broker.readPool(), turns);
  }

  /** Serializers register their schema at each start, so a known one needs no right to write. */
  CompletableFuture<RegisterSchemaResponse> register(
      RegisterSchemaRequest request, CallContext call) {
    return read(
            rights.checkRead(
                call, getRegisterSchemaMethod(), request.getSubject(), request.getSchema()),
            request,
            call,
            registry -> new Registrations(registry, cache, request).known())
        .thenCompose(known ->
            known.map(CompletableFuture::completedFuture).orElseGet(() -> add(request, call)));
  }

  private CompletableFuture<RegisterSchemaResponse> add(
      RegisterSchemaRequest request, CallContext call) {
    String subject = request.getSubject();
    // A chosen id moves the next id of all subjects.
    Supplier<Decision<Ok>> allowed =
        () ->
            request.getSchema().getId() > 0
                ? rights.checkAdmin(call, getRegisterSchemaMethod())
                : rights.check(call, getRegisterSchemaMethod(), PERMISSION_TOPIC_WRITE, subject);
    Function<Registry, Decision<Change<RegisterSchemaResponse>>> rule =
        registry ->
            new Registrations(registry, cache, request, IdSeries.of(broker.image()))
                .register(broker.wallMillis(), useOf(subject));
    return request.getValidateOnly()
        ? read(allowed.get(), request, call, dryRun(call, rule))
        : Async.ifAccepted(
            allowed.get(),
            ok ->
                rights.audited(
                    call,
                    getRegisterSchemaMethod(),
                    "subject: " + subject,
                    change(
                        request,
                        call,
                        () ->
                            allowed
                                .get()
                                .then(same ->
                                    rights.checkRead(
                                        call,
                                        getRegisterSchemaMethod(),
                                        subject,
                                        request.getSchema())),
                        rule)));
  }

  CompletableFuture<LookupSchemaResponse> lookup(LookupSchemaRequest request, CallContext call) {
    return read(
        rights.checkRead(call, getLookupSchemaMethod(), request.getSubject(), request.getSchema()),
        request,
        call,
        registry -> new SchemaQueries(registry, cache).lookup(request));
  }

  CompletableFuture<CheckCompatibilityResponse> checkCompatibility(
      CheckCompatibilityRequest request, CallContext call) {
    return read(
        rights.checkRead(
            call, getCheckCompatibilityMethod(), request.getSubject(), request.getSchema()),
        request,
        call,
        registry ->
            new Compatibilities(registry, cache, request.getSubject(), useOf(request.getSubject()))
                .check(request));
  }

  /**
   * An id never changes its meaning, so a known one needs no leader. Plain reads wait for no
   * parser.
   */
  CompletableFuture<GetSchemaResponse> get(GetSchemaRequest request, CallContext call) {
    Function<Registry, Decision<GetSchemaResponse>> rule =
        registry -> new SchemaQueries(registry, cache).get(request);
    GetSchemaRequest plain = request.toBuilder().clearSerialized().clearResolved().build();
    Registry known = request.hasSubject() ? null : log.known();
    boolean isKnown = known != null && !new SchemaQueries(known, cache).get(plain).isRefused();
    boolean isSlow =
        request.getSerialized()
            || request.getResolved()
            || request.getMetadataPropertiesCount() > 0;
    return Async.ifAccepted(
            rights.check(
                call, getGetSchemaMethod(), PERMISSION_TOPIC_DESCRIBE, request.getSubject()),
            ok ->
                isKnown
                    ? CompletableFuture.completedFuture(Objects.requireNonNull(known))
                    : log.current(call.deadline()))
        .thenCompose(registry ->
            isSlow
                ? work.run(request, call, () -> rule.apply(registry))
                : Async.ifAccepted(rule.apply(registry), CompletableFuture::completedFuture));
  }

  CompletableFuture<ListSchemasResponse> list(ListSchemasRequest request, CallContext call) {
    return read(
        rights
            .check(call, getListSchemasMethod(), PERMISSION_TOPIC_DESCRIBE, request.getSubject())
            .then(ok ->
                rights.check(
                    call,
                    getListSchemasMethod(),
                    PERMISSION_TOPIC_DESCRIBE,
                    request.getReferringTo().getSubject())),
        request,
        call,
        registry ->
            new SchemaListing(registry, cache, request)
                .page(subject -> rights.mayRead(call.caller(), subject)));
  }

  CompletableFuture<DeleteSchemaResponse> delete(DeleteSchemaRequest request, CallContext call) {
    Supplier<Decision<Ok>> allowed =
        () ->
            rights.check(
                call, getDeleteSchemaMethod(), PERMISSION_TOPIC_MANAGE, request.getSubject());
    return Async.ifAccepted(
        allowed.get(),
        ok ->
            rights.audited(
                call,
                getDeleteSchemaMethod(),
                lineOf(request),
                change(request, call, allowed, deleteRule(request, call))));
  }

  CompletableFuture<PreviewSchemaDeleteResponse> previewDelete(
      PreviewSchemaDeleteRequest preview, CallContext call) {
    DeleteSchemaRequest request = preview.getRequest();
    Decision<Ok> allowed =
        rights.check(
            call, getPreviewSchemaDeleteMethod(), PERMISSION_TOPIC_DESCRIBE, request.getSubject());
    return read(allowed, request, call, dryRun(call, deleteRule(request, call)))
        .thenApply(answer -> PreviewSchemaDeleteResponse.newBuilder().setResponse(answer).build());
  }

  private Function<Registry, Decision<Change<DeleteSchemaResponse>>> deleteRule(
      DeleteSchemaRequest request, CallContext call) {
    return registry ->
        new Deletes(registry, request)
            .delete(
                PartRule.allOf(broker.image()),
                topic -> broker.access().allows(call.caller(), PERMISSION_TOPIC_DESCRIBE, topic));
  }

  CompletableFuture<GetSubjectConfigResponse> config(
      GetSubjectConfigRequest request, CallContext call) {
    String subject = request.getSubject();
    return Async.ifAccepted(
            SubjectNames.checkIfSet(subject)
                .then(ok ->
                    rights.check(
                        call, getGetSubjectConfigMethod(), PERMISSION_TOPIC_DESCRIBE, subject)),
            ok -> log.current(call.deadline()))
        .thenApply(registry ->
            GetSubjectConfigResponse.newBuilder()
                .setConfig(registry.config(subject))
                .setEffective(SubjectConfigs.effective(registry, subject))
                .build());
  }

  CompletableFuture<UpdateSubjectConfigResponse> updateConfig(
      UpdateSubjectConfigRequest request, CallContext call) {
    String subject = request.getConfig().getSubject();
    Supplier<Decision<Ok>> allowed =
        () ->
            subject.isEmpty() || request.getConfig().getMode() == SubjectMode.SUBJECT_MODE_IMPORT
                ? rights.checkAdmin(call, getUpdateSubjectConfigMethod())
                : rights.check(
                    call, getUpdateSubjectConfigMethod(), PERMISSION_TOPIC_MANAGE, subject);
    return Async.ifAccepted(
        allowed.get(),
        ok ->
            rights.audited(
                call,
                getUpdateSubjectConfigMethod(),
                lineOf(request),
                change(
                    request, call, allowed, registry -> SubjectConfigs.update(registry, request))));
  }

  /** The gate checks and audits this call. */
  CompletableFuture<ImportSchemasResponse> importSchemas(
      ImportSchemasRequest request, CallContext call) {
    Function<Registry, Decision<Change<ImportSchemasResponse>>> rule =
        registry -> Imports.copy(registry, cache, request);
    // A deny also holds for an administrator.
    Supplier<Decision<Ok>> allowed =
        () ->
            request.getVersionsList().stream()
                .map(one -> rights.checkRead(call, getImportSchemasMethod(), "", one.getSchema()))
                .filter(Decision::isRefused)
                .findFirst()
                .orElse(Decision.ok());
    return request.getValidateOnly()
        ? read(allowed.get(), request, call, dryRun(call, rule))
        : Async.ifAccepted(allowed.get(), ok -> change(request, call, allowed, rule));
  }

  CompletableFuture<ExportSchemasResponse> export(ExportSchemasRequest request, CallContext call) {
    Exports exports = new Exports(request, subject -> rights.mayRead(call.caller(), subject));
    return log.currentState(call.deadline())
        .thenCompose(
            current -> work.run(request, call, () -> Decision.accept(page(exports, current))));
  }

  private ExportSchemasResponse page(Exports exports, LogState current) {
    LogState begun = exported.get();
    LogState state = begun != null && exports.continues(begun) ? begun : current;
    ExportSchemasResponse page = exports.page(state);
    if (page.getMore()) {
      exported.set(state);
    } else {
      exported.compareAndSet(state, null);
    }
    return page;
  }

  private <T> CompletableFuture<T> read(
      Decision<Ok> allowed,
      Message request,
      CallContext call,
      Function<Registry, Decision<T>> rule) {
    return Async.ifAccepted(allowed, ok -> log.current(call.deadline()))
        .thenCompose(registry -> work.run(request, call, () -> rule.apply(registry)));
  }

  /** A change may wait long, so its rights are checked again when it is decided and sent. */
  private <T> CompletableFuture<T> change(
      Message request,
      CallContext call,
      Supplier<Decision<Ok>> allowed,
      Function<Registry, Decision<Change<T>>> rule) {
    CallRights rights =
        () ->
            checkGate(call)
                .then(ok -> broker.access().isEnforced() ? allowed.get() : Decision.ok());
    Function<Registry, Decision<Change<T>>> checked =
        registry -> rights.check().then(ok -> bounded(call.caller(), rule, registry));
    return work.admit(
        request,
        call,
        () ->
            log.change(
                call.in(call.context().withValue(CallRights.KEY, rights)),
                registry -> work.decide(call, () -> checked.apply(registry))));
  }

  /**
   * The gate gives the refusal of a running import an unknown outcome, as for any call that may
   * have several steps. A schema change is one batch, and its writer knows whether it is in doubt.
   */
  private static Decision<Ok> checkGate(CallContext call) {
    Decision<Ok> verdict = CallRights.check(call.context());
    return verdict.isRefused()
        ? Decision.refuse(verdict.error().without(Failures.OUTCOME))
        : verdict;
  }

  private <T> Function<Registry, Decision<T>> dryRun(
      CallContext call, Function<Registry, Decision<Change<T>>> rule) {
    return registry -> bounded(call.caller(), rule, registry).map(Change::result);
  }

  private <T> Decision<Change<T>> bounded(
      Caller caller, Function<Registry, Decision<Change<T>>> rule, Registry registry) {
    String owner = caller.principal();
    // An administrator's import, and callers that cannot be told apart, may fill the whole
    // registry.
    boolean hasShare = !owner.isEmpty() && !broker.access().isAdmin(caller);
    return rule.apply(registry)
        .then(change -> change.ownedBy(owner, registry).within(registry, log.bytesMax()))
        .then(change ->
            hasShare
                ? checkShare(owner, change.growthBytes(registry)).map(ok -> change)
                : Decision.accept(change));
  }

  private Decision<Ok> checkShare(String owner, long bytes) {
    Decision<Ok> share =
        broker
            .memory()
            .checkGrowth(Bound.SCHEMAS, owner, bytes, ErrorReason.ERROR_REASON_SCHEMA_LIMIT);
    return share.isRefused()
        ? Decision.refuse(share.error().with(SchemaErrors.CODE, SchemaErrors.LIMIT_CODE))
        : share;
  }

  private SubjectUse useOf(String subject) {
    return SubjectUse.of(subject, broker.image());
  }

  private static String lineOf(Message request) {
    return TextFormat.printer().emittingSingleLine(true).printToString(request).strip();
  }
}
