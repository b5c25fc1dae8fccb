// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.schema;

import dev.almadia.history.Outcome;
import dev.almadia.simulation.kernel.SimRandom;
import dev.almadia.simulation.workload.CallError;
import dev.almadia.simulation.workload.Caller;
import dev.almadia.simulation.workload.schema.SchemaLedger.Subject;
import dev.almadia.simulation.workload.schema.SchemaLedger.Version;
import dev.almadia.v1.DeleteSchemaRequest;
import dev.almadia.v1.ImportSchemasRequest;
import dev.almadia.v1.RegisterSchemaRequest;
import dev.almadia.v1.Schema;
import dev.almadia.v1.SchemaServiceGrpc;
import dev.almadia.v1.SchemaVersion;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.List;
import java.util.UUID;
import java.util.function.Consumer;

/**
 * Fills one subject after another, and deletes some. It also registers in a subject that all
 * clients share. A change with an unknown outcome may still arrive, so its subject is left as it
 * is.
 */
final class SchemaChanger {
  private static final List<Long> DEADLINES_MILLIS = List.of(300L, 2_000L, 8_000L);

  private final Caller caller;
  private final SimRandom random;
  private final SchemaLedger ledger;
  private final Subject shared;
  private final long pauseMillis;
  private final Consumer<Version> acknowledged;
  private Subject own;
  private int versions;
  private boolean isBusy;

  SchemaChanger(
      Caller caller,
      SchemaLedger ledger,
      Subject shared,
      long pauseMillis,
      Consumer<Version> acknowledged) {
    this.caller = caller;
    this.random = caller.random();
    this.ledger = ledger;
    this.shared = shared;
    this.pauseMillis = pauseMillis;
    this.acknowledged = acknowledged;
    this.own = ledger.newSubject();
  }

  boolean isIdle() {
    return !isBusy;
  }

  void goOn() {
    isBusy = false;
    caller.afterPause(random.between(1L, 2 * pauseMillis), this::step);
  }

  private void step() {
    if (caller.world().isStopping()) {
      return;
    }
    isBusy = true;
    if (own.mayBeHidden) {
      delete(true);
    } else if (versions > 0 && random.chance(0.3)) {
      delete(false);
    } else if (versions == 0 && random.chance(0.2)) {
      importVersion();
    } else {
      if (versions > 0 && random.chance(0.15)) {
        leaveSubject();
      }
      register(random.chance(0.3) ? shared : own);
    }
  }

  private void leaveSubject() {
    own = ledger.newSubject();
    versions = 0;
  }

  private void register(Subject subject) {
    int schema = ledger.drawSchema(random);
    subject.sent.add(schema);
    call(
        SchemaServiceGrpc.getRegisterSchemaMethod(),
        RegisterSchemaRequest.newBuilder()
            .setSubject(subject.name)
            .setSchema(ledger.schema(schema))
            .build(),
        answer ->
            acknowledge(
                subject, answer.getVersion().getVersion(), answer.getVersion().getSchema(), schema),
        () -> subject.sent.remove(Integer.valueOf(schema)));
  }

  private void acknowledge(Subject subject, int number, Schema stored, int schema) {
    versions += subject.equals(own) ? 1 : 0;
    ledger.acknowledge("client " + caller.client(), subject, number, stored, schema);
    acknowledged.accept(ledger.acknowledged().get(ledger.acknowledged().size() - 1));
  }

  /** The id and the GUID are often taken, or about to be. */
  private void importVersion() {
    int schema = ledger.drawSchema(random);
    List<Version> known =
        ledger.acknowledged().stream().filter(one -> !one.guid().isEmpty()).toList();
    Schema sent =
        ledger
            .schema(schema)
            .setId(Math.max(1, ledger.highestId() + random.between(-2, 3)))
            .setGuid(
                !known.isEmpty() && random.chance(0.2)
                    ? random.pick(known).guid()
                    : new UUID(random.below(1 << 30), random.below(1 << 30)).toString())
            .build();
    Subject subject = own;
    subject.sent.add(schema);
    Runnable refused = () -> subject.sent.remove(Integer.valueOf(schema));
    call(
        SchemaServiceGrpc.getImportSchemasMethod(),
        ImportSchemasRequest.newBuilder()
            .addVersions(
                SchemaVersion.newBuilder().setSubject(subject.name).setVersion(1).setSchema(sent))
            .build(),
        answer -> {
          if (answer.getConflictsCount() > 0) {
            refused.run();
          } else {
            // A schema that has this id already keeps its GUID.
            acknowledge(subject, 1, sent.toBuilder().clearGuid().build(), schema);
          }
        },
        refused);
  }

  private void delete(boolean isPermanent) {
    Subject subject = own;
    subject.mayBeHidden = true;
    subject.mayBeGone = isPermanent;
    call(
        SchemaServiceGrpc.getDeleteSchemaMethod(),
        DeleteSchemaRequest.newBuilder().setSubject(subject.name).setPermanent(isPermanent).build(),
        answer -> {
          subject.isGone = isPermanent;
          if (isPermanent || random.chance(0.2)) {
            leaveSubject();
          }
        },
        () -> {
          subject.mayBeHidden = isPermanent;
          subject.mayBeGone = false;
        });
  }

  private <Q, R> void call(
      MethodDescriptor<Q, R> method, Q request, Consumer<R> got, Runnable refused) {
    String name = String.valueOf(method.getBareMethodName());
    int broker = caller.broker();
    caller.call(
        method,
        request,
        new Caller.Ask(name, broker, random.pick(DEADLINES_MILLIS), false),
        answer -> {
          caller.world().counts().add(name, Outcome.APPLIED);
          got.accept(answer);
          goOn();
        },
        problem -> {
          caller.world().counts().add(name, problem.outcome());
          check(caller.where(name, broker), problem);
          if (problem.outcome() == Outcome.NOT_APPLIED) {
            refused.run();
          } else {
            leaveSubject();
          }
          goOn();
        });
  }

  /** A delete that was applied and then decided again would not find its subject. */
  private void check(String where, CallError problem) {
    if (problem.code() == Status.Code.NOT_FOUND || problem.reason().contains("SCHEMA")) {
      ledger.broken("G17", "a valid change of schemas is not refused", where + ": " + problem);
    }
  }
}
