// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.group;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.simulation.cluster.BrokerLimits;
import dev.almadia.simulation.cluster.ClusterOptions;
import dev.almadia.simulation.cluster.Convergence;
import dev.almadia.simulation.cluster.SimBroker;
import dev.almadia.simulation.cluster.SimCluster;
import dev.almadia.simulation.kernel.SimRandom;
import dev.almadia.simulation.workload.CallError;
import dev.almadia.simulation.workload.Caller;
import dev.almadia.simulation.workload.ClientWorld;
import dev.almadia.simulation.workload.SimEnvironment;
import dev.almadia.v1.ConsumeOpen;
import dev.almadia.v1.ConsumeResponse;
import dev.almadia.v1.CreateTopicRequest;
import dev.almadia.v1.CreateTopicResponse;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicServiceGrpc;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("integration")
class ConsumeCallTest {
  private static final String TOPIC = "orders";

  /** Counts what it hears. */
  private static final class Heard implements ConsumeCall.Listener {
    private int messages;
    private boolean ended;

    @Override
    public void received(ConsumeResponse message, String where) {
      messages++;
    }

    @Override
    public void ended(@Nullable CallError problem) {
      ended = true;
    }
  }

  private static SimCluster oneBroker() {
    ClusterOptions options = new ClusterOptions(1, 1, BrokerLimits.usual(), 200, 20, false, 0, 0);
    SimCluster cluster = new SimCluster(new SimRandom(1), options, null);
    cluster.brokers().forEach(SimBroker::start);
    Convergence formed = Convergence.atRest(cluster, List.of(1));
    assertThat(cluster.runUntil(10_000, () -> formed.missing() == null)).isTrue();
    return cluster;
  }

  private static void createTopic(Caller caller) {
    List<CreateTopicResponse> made = new ArrayList<>();
    CreateTopicRequest request =
        CreateTopicRequest.newBuilder()
            .setTopic(Topic.newBuilder().setTopic(TOPIC).setPartitions(6))
            .build();
    caller.<TopicServiceGrpc.TopicServiceStub, CreateTopicResponse>call(
        new Caller.Ask("CreateTopic", 1, 5_000, false),
        TopicServiceGrpc::newStub,
        (stub, out) -> stub.createTopic(request, out),
        made::add,
        problem -> {});
    assertThat(caller.world().environment().runUntil(5_000, () -> !made.isEmpty())).isTrue();
  }

  /**
   * Seeds 34029 and 36521 of groups: the broker had ended the stream long ago, but the member took
   * a minute for what was still to be read, and that looked like a call without an end.
   */
  @Test
  void aSlowMemberTakesWhatIsLeftAtOnceWhenAllStop() {
    SimCluster cluster = oneBroker();
    ClientWorld world = new ClientWorld(new SimEnvironment(cluster));
    Caller caller = new Caller(world, cluster.newClient());
    createTopic(caller);
    Heard heard = new Heard();
    ConsumeCall call = new ConsumeCall(caller, 1, 1, heard);
    call.open(
        ConsumeOpen.newBuilder()
            .setGroup("readers")
            .addTopics(TOPIC)
            .setProgressIntervalMs(500)
            .build());
    cluster.runFor(30_000);
    int whileSlow = heard.messages;

    world.stop();
    call.leave();

    assertThat(cluster.runUntil(10_000, () -> heard.ended)).isTrue();
    assertThat(heard.messages).isGreaterThan(5 * whileSlow);
    assertThat(cluster.world().violations().first()).isNull();
  }
}
