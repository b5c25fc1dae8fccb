// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.schema.core;

import com.google.common.base.Suppliers;
import com.google.protobuf.ByteString;
import dev.almadia.broker.core.Decision;
import dev.almadia.internal.v1.StoredSchema;
import dev.almadia.internal.v1.StoredVersion;
import dev.almadia.schemas.ParsedSchema;
import dev.almadia.v1.SchemaVersion;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Chooses the stored schema that answers a registration or a look-up. One thread only.
 *
 * <p>Keys hold their schema's id, so an unchanged request must keep its answer while versions are
 * added, and after an import. Of the versions with the request's content, the best {@link Fit}
 * wins, then the closest text, and then the newest. But a version that this very request may have
 * created never loses to one that is less close.
 */
final class Ranking {
  /** How a version's metadata and rules fit a request. Confluent's registry stops at INHERITED. */
  private enum Fit {
    /** Release 0.4.0 gave another id for an empty part, or a default that was written out. */
    VERBATIM,
    SAME,
    SAME_BUT_FOR_NUMBER,
    INHERITED,
    /** They differ only where the request has none. */
    NOT_SENT,
    NONE
  }

  private record Match(Map.Entry<Integer, StoredVersion> version, StoredSchema schema, Fit fit) {}

  private final Registry registry;
  private final ParsedSchemas cache;
  private final Candidate candidate;
  private final StoredSchema sent;
  private final Annotations completed;
  private final boolean normalizes;
  private final Supplier<Spelling> spelling;
  private final Map<Integer, Integer> closenessById = new HashMap<>();

  Ranking(Registry registry, ParsedSchemas cache, Candidate candidate, boolean normalizes) {
    this.registry = registry;
    this.cache = cache;
    this.candidate = normalizes ? candidate.normalized() : candidate;
    this.sent = candidate.stored();
    this.completed =
        new Annotations(sent.getMetadataJson(), RuleSets.asStored(sent.getRuleSetJson()));
    this.normalizes = normalizes;
    this.spelling = Suppliers.memoize(() -> Spelling.of(candidate.stored()));
  }

  /** The schema of any subject whose id a new version shares. */
  Optional<StoredSchema> shared() {
    return registry
        .schemasEqualTo(sent)
        .filter(candidate::isNumberedAs)
        .filter(RuleSets.runningLike(sent))
        .min(
            Comparator.comparingInt(this::closeness)
                .reversed()
                .thenComparingInt(StoredSchema::getId));
  }

  /** The best of the wanted versions that have the request's content. */
  Optional<SchemaVersion> best(
      Subject subject, Predicate<Map.Entry<Integer, StoredVersion>> isWanted) {
    return best(
        subject,
        isWanted,
        other ->
            (candidate.isNumberedAs(other) && candidate.hasContentOf(registry, other))
                || isNormalized(other));
  }

  Optional<SchemaVersion> best(
      Subject subject,
      Predicate<Map.Entry<Integer, StoredVersion>> isWanted,
      Predicate<StoredSchema> hasContent) {
    List<Match> matches =
        subject.versions().entrySet().stream()
            .filter(isWanted.and(version -> hasContent.test(schemaOf(version))))
            .map(matcher(subject))
            .filter(match -> match.fit() != Fit.NONE)
            .toList();
    Comparator<Match> byCloseness = Comparator.comparingInt(match -> closeness(match.schema()));
    Optional<Match> created =
        matches.stream()
            .sorted(byCloseness.reversed())
            .filter(match -> mayHaveCreated(subject, match))
            .findFirst();
    return matches.stream()
        .filter(
            match -> matches.size() == 1 || byCloseness.compare(match, created.orElse(match)) >= 0)
        .max(
            Comparator.comparing(Match::fit)
                .reversed()
                .thenComparing(byCloseness)
                .thenComparing(
                    match -> !normalizes && match.schema().getText().equals(sent.getText()))
                .thenComparing(match -> match.version().getKey()))
        .map(match -> SchemaQueries.shown(registry, subject.name(), match.version(), true));
  }

  /**
   * Confluent's "normalize" respells the options of Connect's converter, which changes an identity.
   */
  private boolean isNormalized(StoredSchema other) {
    ByteString normal = candidate.parsed().normalIdentity();
    return normalizes
        && !normal.equals(candidate.parsed().identity())
        && Set.copyOf(other.getReferencesList()).equals(Set.copyOf(sent.getReferencesList()))
        && cache
            .get(registry, other)
            .map(ParsedSchema::normalIdentity)
            .equals(Decision.accept(normal));
  }

  private Function<Map.Entry<Integer, StoredVersion>, Match> matcher(Subject subject) {
    Annotations own = Annotations.of(sent).withoutNumber();
    Annotations inherited = Annotations.of(sent).inheriting(registry, subject).withoutNumber();
    String number = Annotations.of(sent).number();
    // A registration corrects a wrong number, and its retry must find the version that it made.
    Map.Entry<Integer, StoredVersion> corrected =
        number.equals(Integer.toString(Registrations.nextNumber(subject)))
            ? null
            : subject.latest();
    return version -> {
      StoredSchema schema = schemaOf(version);
      if (Annotations.of(schema).equals(Annotations.of(sent))) {
        return new Match(version, schema, Fit.VERBATIM);
      }
      Annotations stored = Annotations.of(schema).withoutNumber();
      String its = Annotations.of(schema).number();
      boolean fits =
          (sent.getMetadataJson().isEmpty() || own.metadata().equals(stored.metadata()))
              && (sent.getRuleSetJson().isEmpty() || own.rules().equals(stored.rules()))
              && (List.of("", its, version.getKey().toString()).contains(number)
                  || (version.equals(corrected) && !its.isEmpty()));
      Fit same = number.equals(its) ? Fit.SAME : Fit.SAME_BUT_FOR_NUMBER;
      Fit other = stored.equals(inherited) ? Fit.INHERITED : Fit.NOT_SENT;
      return new Match(version, schema, !fits ? Fit.NONE : stored.equals(own) ? same : other);
    };
  }

  private boolean mayHaveCreated(Subject subject, Match match) {
    int number = match.version().getKey();
    Map.Entry<Integer, StoredVersion> before = subject.versions().lowerEntry(number);
    Annotations own =
        match.schema().getRuleSetJson().equals(completed.rules())
            ? completed
            : Annotations.of(sent);
    Annotations inherited = before == null ? own : own.or(Annotations.of(schemaOf(before)));
    return List.of(own, inherited, inherited.renumbered(number))
        .contains(Annotations.of(match.schema()));
  }

  private int closeness(StoredSchema other) {
    return closenessById.computeIfAbsent(
        other.getId(),
        id -> {
          Annotations stored = Annotations.of(other);
          Spelling own = spelling.get();
          Spelling its = other.getText().equals(sent.getText()) ? own : Spelling.of(other);
          return score(
              other.getIdentity().equals(sent.getIdentity()) || isNormalized(other),
              Annotations.of(sent).or(stored).equals(stored),
              normalizes ? its.isSorted() : its.order().equals(own.order()),
              normalizes ? its.fullNames() > 0 : its.fullNames() == own.fullNames(),
              normalizes || its.words().equals(own.words()),
              normalizes || other.getReferencesList().equals(sent.getReferencesList()));
        });
  }

  /** Each test outweighs all later ones. */
  private static int score(boolean... tests) {
    int score = 0;
    for (boolean holds : tests) {
      score = 2 * score + (holds ? 1 : 0);
    }
    return score;
  }

  private StoredSchema schemaOf(Map.Entry<Integer, StoredVersion> version) {
    return registry.existing(version.getValue().getId());
  }
}
