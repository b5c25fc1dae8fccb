// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.produce;

import dev.almadia.simulation.cluster.SimCluster;
import dev.almadia.simulation.workload.Caller;
import dev.almadia.simulation.workload.ClientWorld;
import dev.almadia.simulation.workload.KnownTopic;
import dev.almadia.simulation.workload.Workload;
import dev.almadia.v1.DeleteProducersRequest;
import dev.almadia.v1.GetProducerRequest;
import dev.almadia.v1.OpenProducerRequest;
import dev.almadia.v1.OpenProducerResponse;
import dev.almadia.v1.ProducerPosition;
import dev.almadia.v1.ProducerServiceGrpc;
import io.grpc.MethodDescriptor;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Opens producer names and deletes them, as {@code producers prune} does: only if their epoch has
 * not risen. A deleted name must stay away under every leader, and a name that was opened again
 * must stay. A failed call ends the checks of its name.
 */
public final class PrunedProducersWorkload implements Workload {
  private static final long CALL_MILLIS = 3_000;
  private static final long PAUSE_MILLIS_MAX = 1_000;

  /** A name is checked so much later, so that a failover or a restart may come between. */
  private static final long CHECK_MILLIS_MAX = 8_000;

  private final Caller caller;
  private int names;

  private PrunedProducersWorkload(Caller caller) {
    this.caller = caller;
  }

  /** See {@link Workload.Kind#start}. */
  public static Workload start(ClientWorld world, @Nullable SimCluster unused) {
    var workload = new PrunedProducersWorkload(world.newCaller());
    workload.next();
    return workload;
  }

  private void next() {
    if (caller.world().isStopping()) {
      return;
    }
    caller.process().afterMillis(caller.random().between(1, PAUSE_MILLIS_MAX), this::next);
    KnownTopic topic = caller.world().topics().pick(caller.random());
    if (topic != null) {
      Name name = new Name(topic.name(), "pruned-" + caller.client() + "-" + ++names);
      name.open(caller.random().chance(0.5) ? name::delete : name::reopenThenDelete);
    }
  }

  private final class Name {
    private final String topic;
    private final String id;

    Name(String topic, String id) {
      this.topic = topic;
      this.id = id;
    }

    void open(Consumer<OpenProducerResponse> opened) {
      call(
          ProducerServiceGrpc.getOpenProducerMethod(),
          OpenProducerRequest.newBuilder().setTopic(topic).setProducerId(id).build(),
          opened);
    }

    void delete(OpenProducerResponse listed) {
      deleteIfUnchanged(listed, () -> expectLater(listed, List.of(), "a deleted name stays away"));
    }

    void reopenThenDelete(OpenProducerResponse listed) {
      open(again -> {
        if (again.getTopicId() == listed.getTopicId()) {
          deleteIfUnchanged(listed, () -> {});
          List<Long> epochs =
              again.getPositionsList().stream().map(one -> again.getProducerEpoch()).toList();
          expectLater(again, epochs, "a name that was opened after the listing stays");
        }
      });
    }

    private void deleteIfUnchanged(OpenProducerResponse listed, Runnable deleted) {
      DeleteProducersRequest.Builder request = DeleteProducersRequest.newBuilder().setTopic(topic);
      request.addProducersBuilder().setProducerId(id).setMaxEpoch(listed.getProducerEpoch());
      call(
          ProducerServiceGrpc.getDeleteProducersMethod(),
          request.build(),
          answer -> {
            boolean isDeleted = answer.getDeletedIdsList().contains(id);
            caller.world().counts().add(isDeleted ? "deleted name" : "kept name", "ok");
            if (isDeleted) {
              deleted.run();
            }
          });
    }

    /** The epochs are those of the partitions that know the name. */
    private void expectLater(OpenProducerResponse opened, List<Long> epochs, String rule) {
      GetProducerRequest request =
          GetProducerRequest.newBuilder().setTopic(topic).setProducerId(id).build();
      Runnable check =
          () ->
              call(
                  ProducerServiceGrpc.getGetProducerMethod(),
                  request,
                  answer -> {
                    List<Long> found =
                        answer.getPositionsList().stream()
                            .map(ProducerPosition::getProducerEpoch)
                            .toList();
                    if (answer.getTopicId() == opened.getTopicId() && !found.equals(epochs)) {
                      String evidence = id + " of " + topic + " has the epochs " + found;
                      caller.world().responseChecks().broken("G6", rule, evidence);
                    }
                  });
      caller.process().afterMillis(caller.random().between(1, CHECK_MILLIS_MAX), check);
    }
  }

  private <Q, R> void call(MethodDescriptor<Q, R> method, Q request, Consumer<R> got) {
    if (!caller.world().isStopping()) {
      caller.call(
          method,
          request,
          new Caller.Ask(method.getFullMethodName(), caller.anyBroker(), CALL_MILLIS, false),
          got,
          problem -> {});
    }
  }

  @Override
  public boolean settle(List<Integer> healthy) {
    return true;
  }
}
