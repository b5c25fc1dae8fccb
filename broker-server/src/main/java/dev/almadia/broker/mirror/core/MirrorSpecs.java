// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.mirror.core;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.core.MirrorErrors;
import dev.almadia.broker.core.SafeText;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.topics.NamePattern;
import dev.almadia.broker.metadata.core.topics.TopicNames;
import dev.almadia.internal.v1.MetadataCommand;
import dev.almadia.internal.v1.SetTopicMirror;
import dev.almadia.internal.v1.StoredMirror;
import dev.almadia.internal.v1.UpdateTopic;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.Mirror;
import dev.almadia.v1.MirrorOrigin;
import dev.almadia.v1.Topic;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/** Checks what a person says about a mirror, and selects its topics. */
public final class MirrorSpecs {
  private static final int NAME_CHARS_MAX = 63;
  private static final int PATTERNS_MAX = 1_000;
  private static final int SERVERS_MAX = 64;
  private static final long RATE_DEFAULT = 100 << 20;
  private static final long RATE_MIN = 64 << 10;
  private static final Pattern TOPICS = Pattern.compile("!?[\\w.*?-]{1,249}");
  private static final Pattern SERVER =
      Pattern.compile("([\\w.-]{1,253}|\\[[\\w:.%]{2,64}]):([1-9]\\d{0,4})");

  private MirrorSpecs() {}

  public static Decision<StoredMirror> find(MetadataImage image, String name) {
    StoredMirror found = image.mirrors().get(name);
    return found == null
        ? Decision.refuse(MirrorErrors.notFound(name, image.mirrors().keySet()))
        : Decision.accept(found);
  }

  /** Finds a topic that the mirror copies or has promoted. */
  public static Decision<TopicImage> topicOf(MetadataImage image, Mirror mirror, String name) {
    TopicImage topic = image.topic(name);
    return topic != null && topic.origin().getMirrorId() == mirror.getMirrorId()
        ? Decision.accept(topic)
        : Decision.refuse(noSuchTopic(mirror, name));
  }

  public static BrokerError noSuchTopic(Mirror mirror, String name) {
    return BrokerError.of(
        ErrorReason.ERROR_REASON_MIRROR_NOT_FOUND,
        "Mirror '" + mirror.getMirror() + "' has no topic '" + SafeText.of(name) + "'",
        "mirror",
        mirror.getMirror(),
        "topic",
        SafeText.of(name));
  }

  /**
   * A mirror with the fields that a request sets, if they are valid. Output fields stay as they
   * are.
   */
  public static Decision<Mirror> merge(Mirror old, Mirror wanted) {
    Mirror.Builder merged = old.toBuilder().setMirror(wanted.getMirror());
    if (!wanted.getBootstrapServers().isEmpty() || !wanted.getSource().isEmpty()) {
      merged.setBootstrapServers(wanted.getBootstrapServers()).setSource(wanted.getSource());
    }
    if (wanted.getTopicsCount() > 0) {
      merged.clearTopics().addAllTopics(wanted.getTopicsList());
    }
    if (wanted.getBytesPerSecond() != 0) {
      merged.setBytesPerSecond(wanted.getBytesPerSecond());
    }
    if (wanted.getWhole()) {
      merged.setWhole(true);
    } else if (wanted.hasWhole()) {
      merged.clearWhole();
    }
    Mirror mirror = merged.build();
    return checkName("mirror", mirror.getMirror())
        .then(ok -> checkAddress(mirror))
        .then(ok -> checkTopics(mirror))
        .then(ok ->
            bytesPerSecond(mirror) >= RATE_MIN
                ? Decision.accept(mirror)
                : invalid(
                    "bytes_per_second", mirror.getBytesPerSecond(), "must be at least 64 KiB"));
  }

  private static Decision<Ok> checkName(String field, String name) {
    return TopicNames.isValid(name, NAME_CHARS_MAX)
        ? Decision.ok()
        : invalid(
            field,
            name,
            "must have 1 to "
                + NAME_CHARS_MAX
                + " letters, digits, dots, underscores or minus signs, and not start with a dot");
  }

  private static Decision<Ok> checkAddress(Mirror mirror) {
    if (mirror.getBootstrapServers().isEmpty() == mirror.getSource().isEmpty()) {
      return invalid(
          "source", mirror.getSource(), "or else bootstrap_servers must be set, and not both");
    }
    if (!mirror.getSource().isEmpty()) {
      return checkName("source", mirror.getSource());
    }
    String[] servers = mirror.getBootstrapServers().split(",", -1);
    boolean areValid =
        servers.length <= SERVERS_MAX
            && Arrays.stream(servers)
                .map(server -> SERVER.matcher(server.strip()))
                .allMatch(
                    server -> server.matches() && Integer.parseInt(server.group(2)) <= 0xFFFF);
    return areValid
        ? Decision.ok()
        : invalid(
            "bootstrap_servers",
            mirror.getBootstrapServers(),
            "must be up to " + SERVERS_MAX + " times HOST:PORT, separated by commas");
  }

  private static Decision<Ok> checkTopics(Mirror mirror) {
    if (mirror.getTopicsCount() > PATTERNS_MAX) {
      return invalid(
          "topics", mirror.getTopicsCount(), "must be at most " + PATTERNS_MAX + "; use patterns");
    }
    for (String pattern : mirror.getTopicsList()) {
      if (!TOPICS.matcher(pattern).matches()) {
        return invalid(
            "topics",
            pattern,
            "must be a name, or a pattern with * and ?; it is no regular expression");
      }
    }
    return Decision.ok();
  }

  private static <T> Decision<T> invalid(String field, Object value, String rule) {
    return Decision.refuse(Errors.invalid(field, value.toString(), rule));
  }

  public static long bytesPerSecond(Mirror mirror) {
    return mirror.getBytesPerSecond() == 0 ? RATE_DEFAULT : mirror.getBytesPerSecond();
  }

  /** The patterns that select topics, without those that exclude. */
  public static List<String> selectors(Mirror mirror) {
    List<String> named =
        mirror.getTopicsList().stream().filter(pattern -> !pattern.startsWith("!")).toList();
    return named.isEmpty() ? List.of("*") : named;
  }

  /** Tells whether the mirror's patterns select a topic. Plain names cost one look-up together. */
  public static Predicate<String> selection(Mirror mirror) {
    Set<String> names = Set.copyOf(mirror.getTopicsList());
    List<String> wanted = selectors(mirror).stream().filter(NamePattern::isPattern).toList();
    List<String> excluded =
        mirror.getTopicsList().stream()
            .filter(pattern -> pattern.startsWith("!"))
            .map(pattern -> pattern.substring(1))
            .toList();
    return topic ->
        (names.contains(topic) || wanted.stream().anyMatch(pattern -> selects(pattern, topic)))
            && excluded.stream().noneMatch(pattern -> NamePattern.matches(pattern, topic));
  }

  public static boolean selects(String pattern, String topic) {
    return NamePattern.matches(pattern, topic)
        && (pattern.startsWith("__") || !topic.startsWith("__"));
  }

  /** The origin of a topic that the mirror creates or adopts. */
  public static MirrorOrigin.Builder originOf(Mirror mirror, SourceTopic source) {
    return MirrorOrigin.newBuilder()
        .setMirror(mirror.getMirror())
        .setMirrorId(mirror.getMirrorId())
        .setSourceUuid(source.id());
  }

  /** A command that changes the origins of topics, if they are still as given. */
  public static MetadataCommand setOrigins(
      List<TopicImage> topics, Function<TopicImage, MirrorOrigin.Builder> originOf, long nowMs) {
    SetTopicMirror.Builder set = SetTopicMirror.newBuilder();
    topics.forEach(topic ->
        set.addTopicsBuilder()
            .setTopic(topic.name())
            .setExpectedRevision(topic.revision())
            .setOrigin(originOf.apply(topic)));
    return MetadataCommand.newBuilder().setTimeMs(nowMs).setSetTopicMirror(set).build();
  }

  /** Adds an update's settings to a command that changes the origin of one topic. */
  public static MetadataCommand withSettings(MetadataCommand setOrigin, UpdateTopic update) {
    MetadataCommand.Builder both = setOrigin.toBuilder();
    Topic.Builder settings =
        both.getSetTopicMirrorBuilder().getTopicsBuilder(0).getSettingsBuilder();
    settings.setConfig(update.getConfig()).putAllLabels(update.getLabelsMap());
    if (update.hasSources()) {
      settings.setSources(update.getSources());
    }
    return both.build();
  }
}
