// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.combined;

import com.google.protobuf.FieldMask;
import dev.almadia.broker.metadata.core.topics.Topics;
import dev.almadia.simulation.cluster.SimCluster;
import dev.almadia.simulation.workload.Caller;
import dev.almadia.simulation.workload.WorkloadTopic;
import dev.almadia.v1.CreateTopicRequest;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicConfig;
import dev.almadia.v1.TopicServiceGrpc;
import dev.almadia.v1.UpdateTopicRequest;
import io.grpc.MethodDescriptor;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * Makes the calls that change topics and the cluster. The metadata shows whether they took effect.
 */
record Administrator(Caller caller, SimCluster cluster) {
  private static final long CALL_MILLIS = 5_000;
  private static final long RETRY_MILLIS = 500;
  private static final long WAIT_MILLIS_MAX = 60_000;

  <Q, R> void call(MethodDescriptor<Q, R> method, Q request, Consumer<R> got) {
    String name = String.valueOf(method.getBareMethodName());
    caller.call(
        method,
        request,
        new Caller.Ask(name, caller.anyBroker(), CALL_MILLIS, false),
        answer -> {
          caller.world().counts().addRead("combined " + name, true);
          got.accept(answer);
        },
        problem -> caller.world().counts().addRead("combined " + name, false));
  }

  void create(Topic.Builder topic, String restoreFrom) {
    call(
        TopicServiceGrpc.getCreateTopicMethod(),
        CreateTopicRequest.newBuilder().setTopic(topic).setRestoreFrom(restoreFrom).build(),
        made -> {});
  }

  /** Changes the settings that the config has. */
  void configure(WorkloadTopic topic, TopicConfig config) {
    update(
        topic,
        Topic.newBuilder().setConfig(config),
        config.getAllFields().keySet().stream().map(field -> "config." + field.getName()).toList());
  }

  /** The etag keeps a late request from undoing a later one. */
  void update(WorkloadTopic topic, Topic.Builder wanted, List<String> paths) {
    call(
        TopicServiceGrpc.getUpdateTopicMethod(),
        UpdateTopicRequest.newBuilder()
            .setTopic(wanted.setTopic(topic.name()))
            .setEtag(Topics.etag(topic.image()))
            .setUpdateMask(FieldMask.newBuilder().addAllPaths(paths))
            .build(),
        updated -> {});
  }

  /** Repeats a step until a condition holds. Returns false after a violation. */
  boolean await(String rule, Runnable step, BooleanSupplier holds) {
    for (long waited = 0; waited < WAIT_MILLIS_MAX; waited += RETRY_MILLIS) {
      step.run();
      if (cluster.runUntil(RETRY_MILLIS, holds)) {
        return true;
      }
    }
    caller.world().responseChecks().broken("G11", rule, "not within " + WAIT_MILLIS_MAX + " ms");
    return false;
  }
}
