// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.admin;

import com.google.protobuf.FieldMask;
import dev.almadia.simulation.cluster.SimCluster;
import dev.almadia.simulation.workload.CallError;
import dev.almadia.simulation.workload.Caller;
import dev.almadia.simulation.workload.ClientWorld;
import dev.almadia.simulation.workload.Countdown;
import dev.almadia.simulation.workload.Workload;
import dev.almadia.v1.ConsumerServiceGrpc;
import dev.almadia.v1.CreateQueueGroupRequest;
import dev.almadia.v1.CreateTopicRequest;
import dev.almadia.v1.DeleteTopicRequest;
import dev.almadia.v1.Earliest;
import dev.almadia.v1.FetchRequest;
import dev.almadia.v1.GetPartitionRequest;
import dev.almadia.v1.GetQueueGroupRequest;
import dev.almadia.v1.GetTopicRequest;
import dev.almadia.v1.Position;
import dev.almadia.v1.QueueServiceGrpc;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicServiceGrpc;
import dev.almadia.v1.UpdateTopicRequest;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.List;
import java.util.Objects;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Creates a topic, a partition and a queue group through one broker. As soon as each is
 * acknowledged, it asks all brokers for it, and none may say "not found". Meanwhile it asks for
 * wrong names, so that a barrier is often under way when a question arrives.
 */
public final class NewNamesWorkload implements Workload {
  private static final long CHANGE_MILLIS = 2_000;

  /** Shorter than most faults, so a broker that lags must answer while it does. */
  private static final long QUESTION_MILLIS = 1_000;

  private static final long PAUSE_MILLIS_MAX = 1_000;

  private static final long WRONG_NAME_PAUSE_MILLIS = 200;

  private final SimCluster cluster;
  private final Caller caller;
  private int names;

  private NewNamesWorkload(SimCluster cluster, Caller caller) {
    this.cluster = cluster;
    this.caller = caller;
  }

  /** See {@link Workload.Kind#start}. It needs simulated brokers. */
  public static Workload start(ClientWorld world, @Nullable SimCluster cluster) {
    var workload = new NewNamesWorkload(Objects.requireNonNull(cluster), world.newCaller());
    workload.createLater();
    workload.brokers().forEach(workload::askWrongName);
    return workload;
  }

  private void createLater() {
    caller.process().afterMillis(caller.random().between(1, PAUSE_MILLIS_MAX), this::create);
  }

  /** Names are not reused, so a delayed deletion cannot remove what a question is about. */
  private void create() {
    if (caller.world().isStopping()) {
      return;
    }
    String name = "new-" + ++names;
    Topic.Builder topic =
        Topic.newBuilder()
            .setTopic(name)
            .setPartitions(1)
            .setReplicationFactor(Math.min(3, cluster.deployed().size()));
    change(
        TopicServiceGrpc.getCreateTopicMethod(),
        CreateTopicRequest.newBuilder().setTopic(topic).build(),
        name,
        () ->
            askAll(0, name, caller.random().chance(0.5) ? () -> grow(name) : () -> addGroup(name)));
  }

  private void grow(String name) {
    change(
        TopicServiceGrpc.getUpdateTopicMethod(),
        UpdateTopicRequest.newBuilder()
            .setTopic(Topic.newBuilder().setTopic(name).setPartitions(2))
            .setUpdateMask(FieldMask.newBuilder().addPaths("partitions"))
            .build(),
        name,
        () -> askAll(1, name, () -> delete(name)));
  }

  private void addGroup(String name) {
    change(
        QueueServiceGrpc.getCreateQueueGroupMethod(),
        CreateQueueGroupRequest.newBuilder().setGroup(name).addTopics(name).build(),
        name,
        () ->
            askAll(
                (broker, answered) ->
                    ask(
                        QueueServiceGrpc.getGetQueueGroupMethod(),
                        GetQueueGroupRequest.newBuilder().setGroup(name).build(),
                        broker,
                        answered),
                () -> delete(name)));
  }

  private void delete(String name) {
    caller.call(
        TopicServiceGrpc.getDeleteTopicMethod(),
        DeleteTopicRequest.newBuilder().setTopic(name).build(),
        new Caller.Ask("DeleteTopic", caller.anyBroker(), CHANGE_MILLIS, false),
        deleted -> createLater(),
        problem -> createLater());
  }

  private <Q, R> void change(
      MethodDescriptor<Q, R> method, Q request, String topic, Runnable next) {
    int through = caller.anyBroker();
    caller.call(
        method,
        request,
        new Caller.Ask(method.getFullMethodName(), through, CHANGE_MILLIS, false),
        changed -> next.run(),
        problem -> {
          check(method, through, problem);
          delete(topic);
        });
  }

  private void askWrongName(int broker) {
    if (caller.world().isStopping()) {
      return;
    }
    caller.call(
        TopicServiceGrpc.getGetTopicMethod(),
        GetTopicRequest.newBuilder().setTopic("never-created").build(),
        new Caller.Ask("GetTopic", broker, QUESTION_MILLIS, false),
        found ->
            caller.world().responseChecks().wrong("a wrong name is not found", found.toString()),
        problem ->
            caller.process().afterMillis(WRONG_NAME_PAUSE_MILLIS, () -> askWrongName(broker)));
  }

  private void askAll(int partition, String topic, Runnable next) {
    askAll((broker, answered) -> askOne(broker, topic, partition, answered), next);
  }

  private void askAll(BiConsumer<Integer, Runnable> question, Runnable next) {
    Countdown answers = new Countdown(next);
    brokers().forEach(broker -> question.accept(broker, answers.add()));
    answers.start();
  }

  private void askOne(int broker, String topic, int partition, Runnable answered) {
    switch (caller.random().below(3)) {
      case 0 ->
          ask(
              TopicServiceGrpc.getGetPartitionMethod(),
              GetPartitionRequest.newBuilder().setTopic(topic).setPartition(partition).build(),
              broker,
              answered);
      case 1 ->
          ask(
              ConsumerServiceGrpc.getFetchMethod(),
              FetchRequest.newBuilder()
                  .setTopic(topic)
                  .setPartition(partition)
                  .setPosition(Position.newBuilder().setEarliest(Earliest.getDefaultInstance()))
                  .build(),
              broker,
              answered);
      default ->
          ask(
              TopicServiceGrpc.getUpdateTopicMethod(),
              UpdateTopicRequest.newBuilder()
                  .setTopic(Topic.newBuilder().setTopic(topic).putLabels("seen", "yes"))
                  .setUpdateMask(FieldMask.newBuilder().addPaths("labels"))
                  .build(),
              broker,
              answered);
    }
  }

  private <Q, R> void ask(MethodDescriptor<Q, R> method, Q request, int broker, Runnable answered) {
    caller.call(
        method,
        request,
        new Caller.Ask(method.getFullMethodName(), broker, QUESTION_MILLIS, false),
        found -> {
          caller.world().counts().add("new-name", "ok");
          answered.run();
        },
        problem -> {
          check(method, broker, problem);
          answered.run();
        });
  }

  private void check(MethodDescriptor<?, ?> method, int broker, CallError problem) {
    if (problem.code() == Status.Code.NOT_FOUND) {
      caller
          .world()
          .responseChecks()
          .broken(
              "G5",
              "what was created is not \"not found\"",
              caller.where(method.getFullMethodName(), broker) + ": " + problem);
    }
  }

  private List<Integer> brokers() {
    return caller.world().environment().brokers();
  }

  @Override
  public boolean settle(List<Integer> healthy) {
    return true;
  }
}
