// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload;

import dev.almadia.simulation.cluster.SimCluster;
import dev.almadia.v1.CreateTopicRequest;
import dev.almadia.v1.GetTopicRequest;
import dev.almadia.v1.GetTopicResponse;
import dev.almadia.v1.ProduceRequest;
import dev.almadia.v1.ProducerServiceGrpc;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicServiceGrpc;
import io.grpc.MethodDescriptor;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Makes one call at a time, and runs the cluster until it has ended. */
public final class Calls {
  private static final long CALL_MILLIS = 30_000;
  private static final long WAIT_MILLIS = 120_000;
  private static final long PAUSE_MILLIS = 300;

  private final SimCluster cluster;
  private final Caller caller;
  private String lastError = "none";

  /** Ends the steps after a violation. */
  public static final class Violated extends RuntimeException {
    private static final long serialVersionUID = 1;
  }

  public Calls(SimCluster cluster, Caller caller) {
    this.cluster = cluster;
    this.caller = caller;
  }

  /** Sends a call to any running broker. The list gets its answer, or an empty one if it fails. */
  public <Q, R> List<Optional<R>> send(MethodDescriptor<Q, R> method, Q request) {
    int broker =
        caller
            .random()
            .pick(cluster.deployed().stream().filter(id -> cluster.broker(id).isUp()).toList());
    return send(broker, method, request);
  }

  /** Sends a call to this broker. */
  public <Q, R> List<Optional<R>> send(int broker, MethodDescriptor<Q, R> method, Q request) {
    List<Optional<R>> outcome = new ArrayList<>();
    caller.call(
        method,
        request,
        new Caller.Ask(String.valueOf(method.getBareMethodName()), broker, CALL_MILLIS, false),
        response -> outcome.add(Optional.of(response)),
        error -> {
          lastError = error.toString();
          outcome.add(Optional.empty());
        });
    return outcome;
  }

  public <Q, R> Optional<R> once(MethodDescriptor<Q, R> method, Q request) {
    List<Optional<R>> outcome = send(method, request);
    check(
        cluster.runUntil(2 * CALL_MILLIS, () -> !outcome.isEmpty()),
        "G12",
        "every call ends",
        method.getFullMethodName());
    return outcome.get(0);
  }

  /** Repeats a call until it is answered. */
  public <Q, R> R answer(String rule, MethodDescriptor<Q, R> method, Q request) {
    return until(rule, () -> once(method, request));
  }

  public void await(String rule, BooleanSupplier holds) {
    boolean _ = until(rule, () -> holds.getAsBoolean() ? Optional.of(true) : Optional.empty());
  }

  /** Waits until nothing is named as missing. */
  public void awaitNone(String rule, Supplier<@Nullable String> missing) {
    await(
        rule,
        () -> {
          lastError = Objects.requireNonNullElse(missing.get(), "");
          return lastError.isEmpty();
        });
  }

  public <R> R until(String rule, Supplier<Optional<R>> attempt) {
    long endNanos = cluster.world().loop().nowNanos() + TimeUnit.MILLISECONDS.toNanos(WAIT_MILLIS);
    lastError = "none";
    Optional<R> result = attempt.get();
    while (result.isEmpty()) {
      check(
          cluster.world().loop().nowNanos() < endNanos,
          "G11",
          rule,
          "not within " + WAIT_MILLIS + " ms; last error: " + lastError);
      cluster.runFor(PAUSE_MILLIS);
      result = attempt.get();
    }
    return result.get();
  }

  /** Creates a topic with one partition for each list of brokers. */
  public Topic createTopic(String name, List<List<Integer>> places) {
    return createTopic(Topic.newBuilder().setTopic(name), places);
  }

  /** Creates a topic with the settings of {@code topic}. */
  public Topic createTopic(Topic.Builder topic, List<List<Integer>> places) {
    CreateTopicRequest.Builder create = CreateTopicRequest.newBuilder().setTopic(topic);
    create
        .getTopicBuilder()
        .setPartitions(places.size())
        .setReplicationFactor(places.get(0).size());
    places.forEach(brokers -> create.addAssignmentsBuilder().addAllBrokerIds(brokers));
    GetTopicRequest get = GetTopicRequest.newBuilder().setTopic(topic.getTopic()).build();
    return until(
        "a topic can be created",
        () -> {
          var _ = once(TopicServiceGrpc.getCreateTopicMethod(), create.build());
          return once(TopicServiceGrpc.getGetTopicMethod(), get).map(GetTopicResponse::getTopic);
        });
  }

  /** Repeats a write to one partition until it is acknowledged. Returns its first offset. */
  public long write(ProduceRequest request) {
    return until(
            "each partition takes writes",
            () ->
                once(ProducerServiceGrpc.getProduceMethod(), request)
                    .map(response -> response.getResults(0))
                    .filter(result -> !result.hasFailure()))
        .getFirstOffset();
  }

  /** Also ends the steps if something else was violated. */
  public void check(boolean holds, String guarantee, String rule, String text) {
    if (!holds) {
      cluster.world().violations().add(guarantee, rule, text);
    }
    if (cluster.world().violations().first() != null) {
      throw new Violated();
    }
  }
}
