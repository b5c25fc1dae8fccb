// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.workload;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.client.ClientOptions;
import dev.almadia.history.PartitionId;
import dev.almadia.history.Produce;
import dev.almadia.history.QueueCall;
import dev.almadia.history.Recorder;
import dev.almadia.history.Value;
import java.util.List;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class MinimumsTest {
  private final Recorder recorder = new Recorder(() -> 0);

  private Recorder.Begun<Produce> write() {
    return recorder.begin(
        1,
        1,
        call ->
            Produce.begun(
                call,
                new PartitionId("a", 1, 0),
                List.of(new Value(1, 1, 1)),
                Produce.Sending.ONCE));
  }

  @Test
  void onlySuccessfulCallsCount() {
    write().complete(produce -> produce.applied(0));
    write().complete(produce -> produce.unknown("timeout"));

    assertThat(new Minimums(recorder.history()).succeeded(Produce.class, 1).unmet()).isEmpty();
    assertThat(new Minimums(recorder.history()).succeeded(Produce.class, 2).unmet())
        .containsExactly("successful Produce calls: 1, but at least 2 must be");
  }

  @Test
  void onlyAppliedSettlementsCount() {
    for (QueueCall.Result result : QueueCall.Result.values()) {
      var commit = new QueueCall.Settle(0, "lease", QueueCall.Action.COMMIT, 0, result);
      recorder
          .begin(1, 1, call -> new QueueCall(call, "mail", new PartitionId("a", 1, 0), commit))
          .complete(call -> call);
    }

    assertThat(new Minimums(recorder.history()).queues().unmet())
        .contains(
            "accepts: 0, but at least 10 must be",
            "accepts in transactions: 1, but at least 4 must be");
  }

  @Test
  void largeValuesProveNothingWithoutPayloadFiles() {
    assertThat(new LargeWorkload(unusedContext()).tooLittle())
        .contains("payload files written: 0, but at least 1 must be");
  }

  @Test
  void tieringProvesNothingWithoutReadsFromTheStore() {
    assertThat(new TieringWorkload(unusedContext()).tooLittle())
        .contains("reads from the store: 0, but at least 3 must be");
  }

  private static WorkloadContext unusedContext() {
    ClientOptions nobody = ClientOptions.of("127.0.0.1:1");
    return new WorkloadContext(
        new TreeMap<>(),
        nobody,
        nobody,
        List.of(),
        List.of(),
        () -> {
          throw new AssertionError("no source");
        },
        "",
        1,
        1,
        new WorkloadPace(),
        /* clocksJump= */ false);
  }
}
