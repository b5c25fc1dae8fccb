// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.schema.core;

import dev.almadia.broker.core.Decision;
import dev.almadia.broker.metadata.core.topics.TopicSchemas;
import dev.almadia.internal.v1.StoredVersion;
import dev.almadia.v1.DeleteSchemaRequest;
import dev.almadia.v1.DeleteSchemaResponse;
import dev.almadia.v1.Record;
import dev.almadia.v1.SubjectConfig;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** The rules of DeleteSchema. */
public final class Deletes {
  /** A warning lists so many ids and topics, because it must fit into an HTTP header. */
  private static final int LISTED_MAX = 5;

  private final Registry registry;
  private final DeleteSchemaRequest request;
  private final String name;

  public Deletes(Registry registry, DeleteSchemaRequest request) {
    this.registry = registry;
    this.request = request;
    this.name = request.getSubject();
  }

  /**
   * Takes the rules of all topics. A warning names only the topics that the caller may describe.
   */
  public Decision<Change<DeleteSchemaResponse>> delete(
      Stream<PartRule> rules, Predicate<String> mayDescribe) {
    return SchemaQueries.subject(registry, name, true)
        .then(subject ->
            SubjectConfigs.checkWritable(registry, name)
                .then(ok -> request.hasVersion() ? oneVersion(subject) : allVersions(subject))
                .then(this::checkReferrers)
                .map(versions ->
                    new Change<>(
                        rowsOf(subject, versions),
                        DeleteSchemaResponse.newBuilder()
                            .addAllVersions(versions.keySet())
                            .addAllWarnings(warnings(versions, rules, mayDescribe))
                            .build())));
  }

  private Decision<Map<Integer, StoredVersion>> allVersions(Subject subject) {
    if (request.getPermanent()) {
      return subject.isLive()
          ? Decision.refuse(
              SchemaErrors.refused(
                  40405, "Subject " + SchemaErrors.quoted(name) + needsSoftDelete("")))
          : Decision.accept(subject.versions());
    }
    Map<Integer, StoredVersion> live = new TreeMap<>(subject.versions());
    live.values().removeIf(StoredVersion::getDeleted);
    return live.isEmpty()
        ? Decision.refuse(SchemaErrors.subjectSoftDeleted(name))
        : Decision.accept(live);
  }

  private Decision<Map<Integer, StoredVersion>> oneVersion(Subject subject) {
    // After a soft delete of the latest version, a permanent one means that same version.
    boolean isLast = request.getVersion() == SchemaQueries.LATEST && request.getPermanent();
    return SchemaQueries.version(
            registry, name, isLast ? subject.versions().lastKey() : request.getVersion(), true)
        .then(version -> {
          String text = "Version " + version.getKey() + " of subject " + SchemaErrors.quoted(name);
          if (version.getValue().getDeleted() == request.getPermanent()) {
            return Decision.accept(Map.ofEntries(version));
          }
          return Decision.refuse(
              request.getPermanent()
                  ? SchemaErrors.refused(
                      40407, text + needsSoftDelete(" --version " + version.getKey()))
                  : SchemaErrors.notFound(
                      40406, text + " is soft-deleted already; a permanent delete removes it"));
        });
  }

  /** A name that a shell would change, or read as an option, is left for the user to fill in. */
  private String needsSoftDelete(String options) {
    return " needs a soft delete before a permanent one; first run 'almadia schemas delete "
        + (name.matches("\\w[\\w./-]{0,255}") ? name : "SUBJECT")
        + options
        + "'";
  }

  /** Records of a soft-deleted referrer stay readable, so it holds its references too. */
  private Decision<Map<Integer, StoredVersion>> checkReferrers(
      Map<Integer, StoredVersion> versions) {
    return others(versions)
        .filter(other -> request.getPermanent() || !other.getDeleted())
        .filter(
            other -> References.refersTo(registry.existing(other.getId()), name, versions.keySet()))
        .findFirst()
        .map(referrer ->
            Decision.<Map<Integer, StoredVersion>>refuse(
                SchemaErrors.refused(
                    42206,
                    "The schema with id "
                        + referrer.getId()
                        + " refers to subject "
                        + SchemaErrors.quoted(name)
                        + "; delete its versions "
                        + (request.getPermanent() ? "permanently " : "")
                        + "first. 'almadia schemas list --id "
                        + referrer.getId()
                        + "' shows those that you may read; ask an administrator about the others")))
        .orElse(Decision.accept(versions));
  }

  /** The versions of all subjects, except those that are being deleted. */
  private Stream<StoredVersion> others(Map<Integer, StoredVersion> versions) {
    return registry
        .subjects()
        .flatMap(subject ->
            subject.versions().entrySet().stream()
                .filter(
                    one -> !(subject.name().equals(name) && versions.containsKey(one.getKey()))))
        .map(Map.Entry::getValue);
  }

  private Set<Integer> unusedIds(Map<Integer, StoredVersion> versions) {
    Set<Integer> unused = new TreeSet<>();
    versions.values().forEach(version -> unused.add(version.getId()));
    others(versions).forEach(other -> unused.remove(other.getId()));
    return unused;
  }

  /**
   * A plain record needs its version, and any other its id. A subject that is not named after a
   * topic may be in use in any topic.
   */
  private List<String> warnings(
      Map<Integer, StoredVersion> versions, Stream<PartRule> rules, Predicate<String> mayDescribe) {
    if (!request.getPermanent()) {
      return List.of();
    }
    boolean losesIds = !unusedIds(versions).isEmpty();
    List<String> topics =
        rules
            .filter(rule -> rule.covers(name) && (losesIds || rule.isPlain()))
            .map(PartRule::topic)
            .toList();
    if (topics.isEmpty() && !(losesIds && TopicSchemas.ownerOf(name) == null)) {
      return List.of();
    }
    String named = listed(topics.stream().filter(mayDescribe).map(SchemaErrors::quoted));
    return List.of(
        (named.isEmpty() ? "a topic" : "topic " + named)
            + " may still hold records of schema id "
            + listed(versions.values().stream().map(StoredVersion::getId))
            + ", which this delete can make unreadable. To get an id back, an administrator sets"
            + " the subject's mode to IMPORT with force, registers the same schema, references,"
            + " metadata and rules with the old id and version through the API, and resets the mode."
            + " An ordinary registration gives another id");
  }

  static String listed(Stream<? extends Comparable<?>> items) {
    List<String> all = items.distinct().sorted().map(Object::toString).toList();
    return all.size() <= LISTED_MAX
        ? String.join(", ", all)
        : String.join(", ", all.subList(0, LISTED_MAX)) + " and others";
  }

  private List<Record> rowsOf(Subject subject, Map<Integer, StoredVersion> versions) {
    List<Record> rows = new ArrayList<>();
    if (!request.getPermanent()) {
      versions.forEach((number, version) ->
          rows.add(Rows.version(name, number, version.toBuilder().setDeleted(true).build())));
      return rows;
    }
    versions.keySet().forEach(number -> rows.add(Rows.version(name, number, null)));
    unusedIds(versions).forEach(id -> rows.add(Rows.retired(registry.existing(id))));
    if (versions.size() == subject.versions().size()) {
      rows.add(Rows.config(SubjectConfig.newBuilder().setSubject(name).build()));
    }
    return rows;
  }
}
