// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core;

import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.core.MirrorErrors;
import dev.almadia.broker.core.TopicErrors;
import dev.almadia.internal.v1.SetTopicMirror;
import dev.almadia.internal.v1.StoredMirror;
import dev.almadia.internal.v1.TopicOrigin;
import dev.almadia.internal.v1.UpdateTopic;
import dev.almadia.v1.DeleteMirrorRequest;
import dev.almadia.v1.MirrorOrigin;
import dev.almadia.v1.Topic;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Applies the metadata commands about mirrors. No mirrored topic is ever left without its mirror.
 */
final class MirrorChanges {
  /** Each costs every broker a thread and its connections. */
  private static final int MIRRORS_MAX = 16;

  private static final int PROMOTED_MAX = 100_000;

  private MirrorChanges() {}

  static Decision<Ok> put(ImageEdit edit, StoredMirror command) {
    String name = command.getMirror().getMirror();
    StoredMirror old = edit.mirrors().getOrDefault(name, StoredMirror.getDefaultInstance());
    if (command.getRevision() != old.getRevision()) {
      return Decision.refuse(
          command.getRevision() == 0 ? MirrorErrors.exists(name) : MirrorErrors.changed(name));
    }
    long id = old.hasMirror() ? old.getMirror().getMirrorId() : edit.index();
    if (old.hasMirror() && !old.getMirror().getWhole() && command.getMirror().getWhole()) {
      QueueGroupChanges.claimQueues(edit, id);
    }
    edit.mirrors()
        .put(
            name,
            old.toBuilder()
                .setMirror(command.getMirror().toBuilder().setMirrorId(id))
                .setRevision(edit.index())
                .build());
    return edit.mirrors().size() <= MIRRORS_MAX
        ? Decision.ok()
        : Decision.refuse(
            Errors.invalid(
                "mirror",
                name,
                "is one too many: a cluster has at most " + MIRRORS_MAX + " mirrors"));
  }

  static Decision<Ok> delete(ImageEdit edit, DeleteMirrorRequest command) {
    StoredMirror old = edit.mirrors().remove(command.getMirror());
    if (old == null) {
      return Decision.refuse(MirrorErrors.notFound(command.getMirror(), edit.mirrors().keySet()));
    }
    for (TopicImage topic : edit.before().topicsOfMirror(old.getMirror().getMirrorId())) {
      if (topic.isMirrored()) {
        if (!command.getDeleteTopics()) {
          return Decision.refuse(MirrorErrors.stillMirrored(command.getMirror(), topic.name()));
        }
        edit.removeTopic(topic);
        QueueGroupChanges.removeQueues(edit, topic.name());
      }
    }
    return Decision.ok();
  }

  static Decision<Ok> checkNew(MetadataImage image, Topic topic) {
    return topic.getConfig().hasMirroredFrom()
        ? mirrorOf(image.mirrors(), topic.getConfig().getMirroredFrom()).map(found -> Ok.OK)
        : Decision.ok();
  }

  private static Decision<StoredMirror> mirrorOf(
      Map<String, StoredMirror> all, MirrorOrigin origin) {
    StoredMirror found = all.get(origin.getMirror());
    return found != null && found.getMirror().getMirrorId() == origin.getMirrorId()
        ? Decision.accept(found)
        : Decision.refuse(MirrorErrors.notFound(origin.getMirror(), all.keySet()));
  }

  static Decision<Ok> setOrigins(ImageEdit edit, SetTopicMirror command) {
    Map<String, Set<String>> promoted = new TreeMap<>();
    for (TopicOrigin change : command.getTopicsList()) {
      MirrorOrigin origin = change.getOrigin();
      Decision<StoredMirror> mirror = mirrorOf(edit.mirrors(), origin);
      Decision<Ok> set = mirror.then(found -> setOrigin(edit, change));
      if (set.isRefused()) {
        return set;
      }
      if (origin.getPromoted()) {
        Set<String> names =
            promoted.computeIfAbsent(
                origin.getMirror(), name -> new TreeSet<>(mirror.value().getPromotedTopicsList()));
        if (names.add(change.getTopic()) && names.size() > PROMOTED_MAX) {
          return Decision.refuse(
              Errors.invalid(
                  "mirror", origin.getMirror(), "can promote at most " + PROMOTED_MAX + " topics"));
        }
      }
    }
    promoted.forEach((name, topics) ->
        edit.mirrors()
            .computeIfPresent(
                name,
                (same, mirror) ->
                    mirror.toBuilder().clearPromotedTopics().addAllPromotedTopics(topics).build()));
    return Decision.ok();
  }

  private static Decision<Ok> setOrigin(ImageEdit edit, TopicOrigin change) {
    TopicImage topic = edit.before().topic(change.getTopic());
    if (topic == null) {
      return Decision.refuse(TopicErrors.notFound(change.getTopic()));
    }
    MirrorOrigin.Builder origin = change.getOrigin().toBuilder();
    origin.setRevision(origin.getRevision() == 0 ? edit.index() : origin.getRevision());
    Topic settings =
        change.hasSettings()
            ? change.getSettings()
            : Topic.newBuilder().setConfig(topic.config()).putAllLabels(topic.labels()).build();
    UpdateTopic.Builder update =
        UpdateTopic.newBuilder()
            .setTopic(topic.name())
            .setExpectedRevision(change.getExpectedRevision())
            .setConfig(settings.getConfig().toBuilder().setMirroredFrom(origin))
            .putAllLabels(settings.getLabelsMap());
    if (settings.hasSources()) {
      update.setSources(settings.getSources());
    }
    return TopicChanges.update(edit, update.build());
  }
}
