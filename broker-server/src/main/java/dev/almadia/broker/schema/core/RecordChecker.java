// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.schema.core;

import com.google.protobuf.ByteString;
import dev.almadia.internal.v1.StoredSchema;
import dev.almadia.internal.v1.StoredVersion;
import dev.almadia.schemas.MismatchException;
import dev.almadia.v1.Record;
import dev.almadia.v1.SchemaCheck;
import dev.almadia.v1.TopicConfig;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Checks the records of one batch against a topic's settings. One thread. */
public final class RecordChecker {
  /**
   * A record that does not match.
   *
   * @param isFinal whether no newer state of the registry can accept it
   */
  public record Finding(Mismatch mismatch, boolean isFinal) {}

  private final Registry registry;
  private final LiveSubjects liveSubjects;
  private final OfPart keys;
  private final OfPart values;

  public RecordChecker(
      Registry registry,
      ParsedSchemas cache,
      LiveSubjects liveSubjects,
      String topic,
      TopicConfig config) {
    this.registry = registry;
    this.liveSubjects = liveSubjects;
    this.keys = new OfPart(PartRule.of(topic, config, Part.KEY), cache);
    this.values = new OfPart(PartRule.of(topic, config, Part.VALUE), cache);
  }

  /** Whether it only looks ids up. Otherwise it may take long, and belongs on a pool. */
  public boolean isQuick() {
    return keys.isQuick() && values.isQuick();
  }

  /**
   * Null if the record may be stored. A tombstone always may, so that a key from before the check
   * can be deleted.
   */
  public @Nullable Finding check(Record record) {
    if (!record.hasValue()) {
      return null;
    }
    Finding ofKey = keys.check(record);
    return ofKey == null ? values.check(record) : ofKey;
  }

  private final class OfPart {
    private final PartRule rule;
    private final LastParsed parsed;

    /** The schemas that have passed, with their subject. */
    private final Map<Integer, Subject> allowed = new HashMap<>();

    OfPart(PartRule rule, ParsedSchemas cache) {
      this.rule = rule;
      this.parsed = new LastParsed(registry, cache);
    }

    boolean isQuick() {
      return rule.isOff() || (rule.check() == SchemaCheck.SCHEMA_CHECK_ID && !rule.isPrefix());
    }

    @Nullable Finding check(Record record) {
      ByteString data = rule.isOff() ? null : rule.part().dataOf(record);
      if (data == null) {
        return null;
      }
      try {
        return rule.isPlain() ? checkPlain(data) : checkFrame(Frame.of(record, rule.part()));
      } catch (MismatchException e) {
        return finding(String.valueOf(e.getMessage()), 0, true);
      }
    }

    private @Nullable Finding checkFrame(@Nullable Frame frame) {
      if (frame == null) {
        return finding(
            "it names no schema by a prefix or by the header "
                + rule.part().headerName()
                + "; write it with a registry's serializer, or with --encode",
            0,
            true);
      }
      StoredSchema schema = frame.schemaIn(registry);
      if (schema == null) {
        String guid = frame.id() == 0 ? " (" + frame.name() + ")" : "";
        return finding("the registry does not have its schema" + guid, frame.id(), false);
      }
      int id = schema.getId();
      Subject subject = allowed.computeIfAbsent(id, this::subjectWith);
      if (subject == null) {
        return finding(notLive(), id, false);
      }
      if (rule.check() == SchemaCheck.SCHEMA_CHECK_ID) {
        return null;
      }
      try {
        Readings.check(frame, parsed.get(schema));
        return null;
      } catch (MismatchException e) {
        var source = new Mismatch.Source(subject.name(), versionOf(subject, id), id);
        return new Finding(Mismatch.of(rule.part(), e, source), true);
      }
    }

    private @Nullable Subject subjectWith(int id) {
      if (rule.isPrefix()) {
        return liveSubjects.with(registry, id).stream()
            .filter(subject -> rule.covers(subject.name()))
            .findFirst()
            .orElse(null);
      }
      Subject subject = registry.subject(rule.subject());
      return subject != null && subject.hasLive(id) ? subject : null;
    }

    private @Nullable Finding checkPlain(ByteString data) {
      Subject subject = registry.subject(rule.subject());
      Map.Entry<Integer, StoredVersion> latest = subject == null ? null : subject.latest();
      if (latest == null) {
        return finding(named() + " has no version; register one", 0, false);
      }
      int id = latest.getValue().getId();
      try {
        parsed.get(registry.existing(id)).check(data, List.of());
        return null;
      } catch (MismatchException e) {
        Frame frame = Frame.ofPrefix(data);
        MismatchException told =
            frame == null || frame.schemaIn(registry) == null
                ? e
                : new MismatchException(
                    "", "it has Confluent's prefix, and " + rule.setting() + "=plain takes none");
        var source = new Mismatch.Source(rule.subject(), latest.getKey(), id);
        return new Finding(Mismatch.of(rule.part(), told, source), false);
      }
    }

    private String notLive() {
      return rule.isPrefix()
          ? "its schema is not a live version of a subject that matches "
              + SchemaErrors.quoted(rule.subject())
              + ". A prefix leaves out other topics' subjects, which end in -key or -value;"
              + " register it in another matching subject, or name its subject in full in "
              + rule.setting()
              + ".subject"
          : "its schema is not a live version of " + named() + "; register it there";
    }

    private String named() {
      return "subject " + SchemaErrors.quoted(rule.subject());
    }

    private Finding finding(String problem, int id, boolean isFinal) {
      var source = new Mismatch.Source(rule.subject(), 0, id);
      return new Finding(new Mismatch(rule.part(), "", problem, source), isFinal);
    }
  }

  private static int versionOf(Subject subject, int id) {
    return subject.versions().descendingMap().entrySet().stream()
        .filter(version -> version.getValue().getId() == id && !version.getValue().getDeleted())
        .map(Map.Entry::getKey)
        .findFirst()
        .orElse(0);
  }
}
