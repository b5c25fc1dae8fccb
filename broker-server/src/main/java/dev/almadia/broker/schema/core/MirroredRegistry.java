// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.schema.core;

import com.google.common.collect.Iterators;
import dev.almadia.internal.v1.StoredSchema;
import dev.almadia.internal.v1.StoredVersion;
import dev.almadia.v1.Record;
import dev.almadia.v1.SubjectConfig;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Makes a registry follow that of a mirror's source. It repeats the source's changes of rows that
 * are here, and {@link RegistryCopy} adds the missing ones. One thread only.
 *
 * <p>An id never gets another schema. A schema is removed only if the source shows that it has
 * deleted the same one: after a failover, records may need a schema that the source never saw.
 */
public final class MirroredRegistry {
  private final Registry source;
  private final MirrorScope scope;
  private final List<Record> rows = new ArrayList<>();
  private Registry own;

  private MirroredRegistry(Registry own, Registry source, MirrorScope scope) {
    this.own = own;
    this.source = source;
    this.scope = scope;
  }

  /** The rows of the next change; none once all is copied that can be. */
  public static List<Record> nextRows(Registry own, Registry source, MirrorScope scope) {
    MirroredRegistry plan = new MirroredRegistry(own, source, scope);
    own.subjects().filter(one -> scope.sourceDecides(one.name())).forEach(plan::followVersions);
    plan.followSchemas();
    own.configs().filter(one -> scope.sourceDecides(one.getSubject())).forEach(plan::followConfig);
    plan.addMissing();
    return Rows.page(plan.rows.iterator());
  }

  private void write(Record row) {
    rows.add(row);
    own = own.with(List.of(row));
  }

  private void followVersions(Subject subject) {
    String name = subject.name();
    Map<Integer, StoredVersion> theirs = source.versionsOf(name);
    subject
        .versions()
        .forEach((number, here) -> {
          StoredVersion there = theirs.get(number);
          boolean isKnown = own.agreesOn(here.getId(), source);
          if (there != null && there.getId() == here.getId()) {
            if (isKnown && there.getDeleted() != here.getDeleted()) {
              write(Rows.version(name, number, there));
            }
          } else {
            boolean isGone = isKnown && (here.getDeleted() || source.schema(here.getId()) == null);
            if (isGone && referrers(name, number).isEmpty()) {
              write(Rows.version(name, number, null));
            } else if (there != null
                && (own.row(there.getId()) == null || own.agreesOn(there.getId(), source))) {
              moveAside(name, number, here);
            }
          }
        });
  }

  /**
   * Frees a number that both sides have given. The version was never checked against the source's,
   * so neither it nor its successors may be the latest. Clients resolve references by number, so
   * those move with it.
   */
  private void moveAside(String name, int number, StoredVersion version) {
    int free = Math.max(own.versionsOf(name).lastKey(), source.versionsOf(name).lastKey()) + 1;
    if (Registrations.checkRoom(own.subject(name), free).isRefused()) {
      return;
    }
    for (var later :
        own.versionsOf(name).tailMap(source.versionsOf(name).lastKey(), false).entrySet()) {
      if (!later.getValue().getDeleted()) {
        write(
            Rows.version(
                name, later.getKey(), later.getValue().toBuilder().setDeleted(true).build()));
      }
    }
    write(Rows.version(name, free, version.toBuilder().setDeleted(true).build()));
    for (StoredSchema referrer : referrers(name, number)) {
      StoredSchema.Builder moved = referrer.toBuilder();
      moved.getReferencesBuilderList().stream()
          .filter(one -> one.getSubject().equals(name) && one.getVersion() == number)
          .forEach(one -> one.setVersion(free));
      write(Rows.schema(moved.build()));
    }
    write(Rows.version(name, number, null));
  }

  private List<StoredSchema> referrers(String name, int number) {
    return own.schemaRows().filter(one -> References.refersTo(one, name, Set.of(number))).toList();
  }

  private void followSchemas() {
    Set<Integer> used = new HashSet<>();
    own.subjects()
        .forEach(subject -> subject.versions().values().forEach(one -> used.add(one.getId())));
    List<StoredSchema> live = own.schemaRows().filter(one -> !Registry.isRetired(one)).toList();
    live.forEach(one -> used.addAll(one.getReferenceIdsList()));
    for (StoredSchema schema : live) {
      int id = schema.getId();
      if (!used.contains(id) && source.schema(id) == null && own.agreesOn(id, source)) {
        write(Rows.retired(schema));
      }
    }
  }

  private void followConfig(SubjectConfig config) {
    String name = config.getSubject();
    boolean isOnlyHere = source.subject(name) == null && own.subject(name) != null;
    if (!isOnlyHere && !config.equals(source.config(name)) && isUnderstood(name)) {
      write(Rows.config(source.config(name)));
    }
  }

  /** A newer source may have a setting that this version cannot obey. */
  private boolean isUnderstood(String subject) {
    return !SubjectConfigs.check(source.config(subject)).isRefused();
  }

  private void addMissing() {
    RegistryCopy copy = new RegistryCopy(RegistryCopy.Purpose.MIRROR, false);
    Iterator<Record> wanted = Iterators.filter(RegistryCopy.rowsOf(source), this::isWanted);
    List<Record> missing = List.of();
    while (missing.isEmpty() && wanted.hasNext()) {
      missing = copy.add(own, Rows.page(wanted)).records();
    }
    rows.addAll(missing);
  }

  /** The source's settings must not change what subjects of this cluster accept. */
  private boolean isWanted(Record row) {
    String name = Rows.subjectOf(row);
    if (!row.getKey().toStringUtf8().startsWith(Rows.CONFIG)) {
      return !scope.isLocal(name);
    }
    return isUnderstood(name)
        && (name.isEmpty() ? scope.sourceDecides(name) : !scope.isLocal(name));
  }
}
