// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.schema.core;

import static dev.almadia.broker.core.MirrorCode.SCHEMAS_NOT_COPIED;
import static dev.almadia.v1.MirrorGapKind.MIRROR_GAP_KIND_BLOCKED;
import static dev.almadia.v1.MirrorGapKind.MIRROR_GAP_KIND_LEFT_OUT;

import dev.almadia.internal.v1.StoredSchema;
import dev.almadia.internal.v1.StoredVersion;
import dev.almadia.v1.MirrorGap;
import dev.almadia.v1.SubjectConfig;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Names what still differs after {@link MirroredRegistry} has copied all that it can. Only an id
 * that a mirrored topic may use blocks a move, because records name their schemas by id.
 */
public record RegistryGaps(Registry own, Registry source, MirrorScope scope) {
  private static final String IDS =
      "the source's schema ids %s are not copied, because their ids, GUIDs or references name other"
          + " schemas here, so their records would be misread. If no record needs those other schemas,"
          + " delete their versions permanently, and run 'almadia schemas import --reuse-deleted-ids'."
          + " Otherwise mirror into a cluster without schemas";
  private static final String VERSIONS =
      "the subjects %s keep versions that differ from the source's; 'almadia schemas delete' removes"
          + " those that you do not need. A version that gave its number to the source's is"
          + " soft-deleted, and its records stay readable";
  private static final String SETTINGS =
      "the schema settings of %s stay as they are here; 'almadia schemas alter' changes them";

  public List<MirrorGap> find() {
    Set<Integer> lacking = new TreeSet<>();
    source.schemaRows().filter(this::isLacking).forEach(one -> lacking.add(one.getId()));
    List<MirrorGap> gaps = new ArrayList<>();
    byMirroredTopic(lacking)
        .forEach((topic, ids) -> {
          gaps.add(
              SCHEMAS_NOT_COPIED.gap(
                  MIRROR_GAP_KIND_BLOCKED, topic, IDS.formatted(Deletes.listed(ids.stream()))));
          lacking.removeAll(ids);
        });
    leaveOut(gaps, IDS, lacking);
    leaveOut(
        gaps,
        VERSIONS,
        Stream.concat(source.subjectNames().stream(), own.subjectNames().stream())
            .filter(this::hasOtherVersions)
            .map(SchemaErrors::quoted)
            .toList());
    leaveOut(
        gaps,
        SETTINGS,
        Stream.of(
                Stream.of(""),
                source.subjectNames().stream(),
                source.configs().map(SubjectConfig::getSubject))
            .flatMap(names -> names)
            .filter(name -> !own.config(name).equals(source.config(name)))
            .map(name -> name.isEmpty() ? "the registry" : SchemaErrors.quoted(name))
            .toList());
    return gaps;
  }

  private static void leaveOut(
      List<MirrorGap> gaps, String text, Collection<? extends Comparable<?>> items) {
    if (!items.isEmpty()) {
      gaps.add(
          SCHEMAS_NOT_COPIED.gap(
              MIRROR_GAP_KIND_LEFT_OUT, "", text.formatted(Deletes.listed(items.stream()))));
    }
  }

  private boolean isLacking(StoredSchema there) {
    StoredSchema here = own.schema(there.getId());
    if (here == null) {
      return !Registry.isRetired(there);
    }
    boolean areNumbered = here.getNumbering() != 0 && there.getNumbering() != 0;
    return !own.agreesOn(there.getId(), source)
        || !here.getGuid().equals(there.getGuid())
        || (areNumbered && here.getNumbering() != there.getNumbering());
  }

  /** The empty name stands for all topics. */
  private Map<String, Set<Integer>> byMirroredTopic(Set<Integer> ids) {
    Map<String, Set<Integer>> byTopic = new TreeMap<>();
    for (String subject : source.subjectNames()) {
      for (StoredVersion version : source.versionsOf(subject).values()) {
        if (ids.contains(version.getId())) {
          scope
              .usersOf(subject)
              .filter(topic -> topic.isEmpty() || scope.mirrored().contains(topic))
              .forEach(topic ->
                  byTopic.computeIfAbsent(topic, _ -> new TreeSet<>()).add(version.getId()));
        }
      }
    }
    return byTopic;
  }

  private boolean hasOtherVersions(String name) {
    return (source.subject(name) != null || scope.sourceDecides(name))
        && !withoutTimes(own, name).equals(withoutTimes(source, name));
  }

  private static Map<Integer, StoredVersion> withoutTimes(Registry registry, String name) {
    Map<Integer, StoredVersion> versions = new TreeMap<>(registry.versionsOf(name));
    versions.replaceAll((number, one) -> one.toBuilder().clearCreateTimeMs().build());
    return versions;
  }
}
