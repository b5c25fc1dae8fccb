// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.schemas;

import dev.almadia.cli.common.Console;
import dev.almadia.cli.common.Errors;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.AlmadiaException;
import dev.almadia.codec.text.ShellWords;
import dev.almadia.codec.text.Suggestions;
import dev.almadia.v1.EncodeResponse;
import dev.almadia.v1.ListSchemasRequest;
import dev.almadia.v1.SchemaCheck;
import dev.almadia.v1.SchemaVersion;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicConfig;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Points out likely mistakes with subjects and the schema settings of topics. A look-up that fails
 * gives no hint, and never fails the command. One thread.
 */
public final class SchemaHints {
  private final AlmadiaClient client;
  private final Console console;

  /** After a timeout, a plan with many topics must not wait again for each. */
  private boolean hasGivenUp;

  /** The settings for a topic's keys or values. The subject is empty unless it was set. */
  private record Rule(String topic, String part, SchemaCheck check, String named) {
    static Rule ofKeys(Topic topic) {
      TopicConfig config = topic.getConfig();
      return new Rule(topic.getTopic(), "key", config.getSchemaKey(), config.getSchemaKeySubject());
    }

    static Rule ofValues(Topic topic) {
      TopicConfig config = topic.getConfig();
      return new Rule(
          topic.getTopic(), "value", config.getSchemaValue(), config.getSchemaValueSubject());
    }

    boolean isOn() {
      return check != SchemaCheck.SCHEMA_CHECK_UNSPECIFIED && check != SchemaCheck.SCHEMA_CHECK_OFF;
    }

    String setting() {
      return "schema." + part;
    }

    String subject() {
      return named.isEmpty() ? topic + "-" + part : named;
    }

    boolean isPrefix() {
      return named.endsWith("*");
    }

    String prefix() {
      return named.substring(0, named.length() - 1);
    }

    /** A prefix leaves out the subjects of other topics. */
    boolean covers(String name) {
      if (!isPrefix()) {
        return name.equals(subject());
      }
      String owner = name.replaceFirst("^([A-Za-z0-9._-]+)-(key|value)$", "$1");
      return name.startsWith(prefix()) && (owner.equals(name) || owner.equals(topic));
    }
  }

  /** Looks things up with this client, and warns on this console. */
  public SchemaHints(AlmadiaClient client, Console console) {
    this.client = client;
    this.console = console;
  }

  /** Returns a command that writes to a new topic, and that its settings allow. */
  public static String firstWrite(Topic topic) {
    Rule values = Rule.ofValues(topic);
    return values.isOn()
        ? ("almadia produce " + topic.getTopic() + " --encode")
            + (values.isPrefix() ? " --subject SUBJECT" : "")
            + " --file VALUES.jsonl"
        : "echo hello | almadia produce " + topic.getTopic();
  }

  /**
   * Warns if a topic's schema settings refuse everything or check nothing.
   *
   * @param settings the keys of the settings that the user has changed
   */
  public void warnOfSettings(Topic topic, Collection<String> settings) {
    for (Rule rule : List.of(Rule.ofValues(topic), Rule.ofKeys(topic))) {
      if (settings.stream().noneMatch(key -> key.startsWith(rule.setting()))) {
        continue;
      }
      if (!rule.isOn() && !rule.named().isEmpty()) {
        warn(
            ("topic '" + rule.topic() + "' checks no " + rule.part() + "s: ")
                + (rule.setting() + ".subject only names the subject for ")
                + (rule.part().equals("key") ? "--encode-key" : "--encode")
                + ("; to check them, set " + rule.setting() + "=content"));
      } else if (rule.isOn() && lacksVersions(rule)) {
        warn(
            (rule.isPrefix()
                    ? "no subject matches " + SchemaView.quoted(rule.subject())
                    : "subject " + SchemaView.quoted(rule.subject()) + " has no version")
                + (" yet, so topic '" + rule.topic() + "' refuses every record with a ")
                + (rule.part() + "; add one with: almadia schemas register ")
                + (rule.isPrefix() ? "SUBJECT" : ShellWords.quote(rule.subject()))
                + " FILE");
      }
    }
  }

  private boolean lacksVersions(Rule rule) {
    if (!rule.isPrefix()) {
      return lacksVersions(rule.subject());
    }
    return subjects(rule.prefix()).map(all -> all.stream().noneMatch(rule::covers)).orElse(false);
  }

  private boolean lacksVersions(String subject) {
    return versions(subject).map(List::isEmpty).orElse(false);
  }

  /** Warns if the subject has no version, because its name may be mistyped. */
  void warnIfEmpty(String subject) {
    if (lacksVersions(subject)) {
      warn(
          ("subject " + SchemaView.quoted(subject) + " has no version yet")
              + subjects("")
                  .flatMap(all -> Suggestions.near(subject, all))
                  .map(near -> "; did you mean " + SchemaView.quoted(near) + "?")
                  .orElse("; its settings apply when it gets one"));
    }
  }

  /** Warns if the subject has the name of a topic that does not use it. */
  void warnIfTopic(String subject) {
    if (subject.endsWith("-value") || subject.endsWith("-key")) {
      return;
    }
    topic(subject)
        .filter(topic -> !Rule.ofKeys(topic).covers(subject))
        .map(Rule::ofValues)
        .filter(values -> !values.covers(subject))
        .ifPresent(values ->
            warn(
                ("topic '" + subject + "' does not use the subject '" + subject + "'; ")
                    + ("its values use " + SchemaView.quoted(values.subject()))));
  }

  /** Returns advice for a key that was not found as it was typed. */
  public Optional<String> forPlainKey(String topic) {
    return topic(topic)
        .filter(found -> Rule.ofKeys(found).isOn())
        .map(found -> "its keys have a schema, so give the key as JSON with --encode-key");
  }

  /** Returns advice for a key that was not found in this encoding. */
  public Optional<String> forEncodedKey(EncodeResponse key) {
    return versions(key.getSubject())
        .filter(all -> all.size() > 1)
        .map(all ->
            ("it was encoded with version " + key.getVersion() + " of ")
                + SchemaView.quoted(key.getSubject())
                + "; if it was written with another, give --key-schema-version N");
  }

  private Optional<Topic> topic(String name) {
    return lookUp(() -> client.admin().getTopic(name));
  }

  private Optional<List<SchemaVersion>> versions(String subject) {
    return lookUp(() -> {
      try {
        return client.schemas().list(ListSchemasRequest.newBuilder().setSubject(subject).build());
      } catch (AlmadiaException e) {
        if (!e.reason().equals("SUBJECT_NOT_FOUND")) {
          throw e;
        }
        return List.of();
      }
    });
  }

  private Optional<List<String>> subjects(String prefix) {
    ListSchemasRequest request =
        ListSchemasRequest.newBuilder().setSubjectPrefix(prefix).setLatestOnly(true).build();
    return lookUp(
        () -> client.schemas().list(request).stream().map(SchemaVersion::getSubject).toList());
  }

  private <T> Optional<T> lookUp(Supplier<T> call) {
    try {
      return hasGivenUp ? Optional.empty() : Optional.of(call.get());
    } catch (AlmadiaException e) {
      // The user may lack the right.
      hasGivenUp = Errors.isUnavailable(e);
      return Optional.empty();
    }
  }

  void warn(String text) {
    console.say("almadia: warning: " + Errors.oneLine(text));
  }
}
