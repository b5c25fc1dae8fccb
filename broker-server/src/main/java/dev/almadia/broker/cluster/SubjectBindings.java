// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster;

import dev.almadia.broker.core.Caller;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.topics.TopicSchemas;
import dev.almadia.broker.security.AccessControl;
import dev.almadia.broker.security.AccessControl.Origin;
import dev.almadia.broker.transport.core.Hop;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.internal.v1.MetadataCommand;
import dev.almadia.v1.Permission;
import dev.almadia.v1.SchemaCheck;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicConfig;
import dev.almadia.v1.TopicServiceGrpc;
import io.grpc.MethodDescriptor;
import java.util.List;

/** Checks the rights on the subjects that a topic's settings name. Any thread. */
record SubjectBindings(AccessControl access) {
  private record Binding(SchemaCheck check, String subject) {
    static List<Binding> allOf(TopicConfig config) {
      return List.of(
          new Binding(config.getSchemaKey(), config.getSchemaKeySubject()),
          new Binding(config.getSchemaValue(), config.getSchemaValueSubject()));
    }
  }

  /** See {@link TopicSchemas#otherOwners}. The broker that takes the call decides. */
  void refuseHidden(Topic topic, MethodDescriptor<?, ?> method) {
    CallContext call = CallContext.current();
    if (call.hop() != Hop.FORWARDED) {
      for (String owner : TopicSchemas.otherOwners(topic)) {
        access
            .check(call.caller(), Permission.PERMISSION_TOPIC_DESCRIBE, owner, call.origin(method))
            .require();
      }
    }
  }

  /**
   * Checks the bindings that a command turns on or changes, also if its request names no subject.
   */
  Decision<MetadataCommand> check(MetadataImage image, MetadataCommand command, CallContext call) {
    TopicImage old = image.topic(command.getUpdateTopic().getTopic());
    Topic created = command.getCreateTopic().getTopic();
    String topic = old == null ? created.getTopic() : old.name();
    Origin origin =
        call.origin(
            old == null
                ? TopicServiceGrpc.getCreateTopicMethod()
                : TopicServiceGrpc.getUpdateTopicMethod());
    return Binding.allOf(old == null ? created.getConfig() : command.getUpdateTopic().getConfig())
        .stream()
        .filter(binding -> old == null || !Binding.allOf(old.config()).contains(binding))
        .map(binding -> check(topic, binding, call.caller(), origin))
        .filter(Decision::isRefused)
        .findFirst()
        .orElse(Decision.ok())
        .map(ok -> command);
  }

  /**
   * A plain topic restricts its subject's next versions, so it needs the right to register them.
   */
  private Decision<Ok> check(String topic, Binding binding, Caller caller, Origin origin) {
    String owner = TopicSchemas.ownerOf(binding.subject());
    if (binding.subject().isEmpty()
        || topic.equals(owner)
        || binding.check() == SchemaCheck.SCHEMA_CHECK_UNSPECIFIED) {
      return Decision.ok();
    }
    boolean isPlain = binding.check() == SchemaCheck.SCHEMA_CHECK_PLAIN;
    Permission needed =
        isPlain ? Permission.PERMISSION_TOPIC_WRITE : Permission.PERMISSION_TOPIC_DESCRIBE;
    if (owner != null) {
      return access.check(caller, needed, owner, origin);
    }
    return isPlain ? access.checkSubject(caller, needed, binding.subject(), origin) : Decision.ok();
  }
}
