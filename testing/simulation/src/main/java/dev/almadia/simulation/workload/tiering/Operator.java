// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.tiering;

import com.google.protobuf.ByteString;
import dev.almadia.simulation.cluster.SimCluster;
import dev.almadia.simulation.workload.CallError;
import dev.almadia.simulation.workload.Caller;
import dev.almadia.v1.ClusterServiceGrpc;
import dev.almadia.v1.Finding;
import dev.almadia.v1.GetClusterHealthRequest;
import dev.almadia.v1.ProduceRequest;
import io.grpc.MethodDescriptor;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** Makes calls on a healed cluster, and runs it until they have the wanted effect. */
public final class Operator {
  private static final long WAIT_MILLIS = 60_000;
  private static final long CALL_MILLIS = 10_000;
  private static final long RETRY_MILLIS = 500;

  private final SimCluster cluster;
  private final Caller caller;
  private final List<Integer> healthy;
  private final long waitMillis;

  /** The scrub may need one visit for each uploaded segment, so the operator waits for those. */
  Operator(Backup backup, Caller caller, List<Integer> healthy) {
    this.cluster = backup.cluster;
    this.caller = caller;
    this.healthy = healthy;
    this.waitMillis =
        WAIT_MILLIS + backup.uploaded().size() * (backup.bucket.config().keepMs() + 1_000);
  }

  /** Waits until nothing is named as missing. Returns false after a violation. */
  public boolean await(String rule, Supplier<Optional<String>> missing) {
    for (long waited = 0; cluster.world().violations().first() == null; waited += 100) {
      Optional<String> what = missing.get();
      if (what.isEmpty()) {
        return true;
      }
      if (waited >= waitMillis) {
        cluster
            .world()
            .violations()
            .add("G11", rule, "not within " + waitMillis + " ms: " + what.get());
      }
      cluster.runFor(100);
    }
    return false;
  }

  /** Repeats a call until its answer is right. Returns false after a violation. */
  public <Q, R> boolean ask(
      String rule, MethodDescriptor<Q, R> method, Q request, Predicate<R> isRight) {
    List<String> wrong = new ArrayList<>(List.of("no answer"));
    ask(method, request, isRight, wrong);
    return await(rule, () -> wrong.stream().findFirst());
  }

  private <Q, R> void ask(
      MethodDescriptor<Q, R> method, Q request, Predicate<R> isRight, List<String> wrong) {
    Consumer<Object> again =
        answer -> {
          wrong.set(0, String.valueOf(answer).replaceAll("\\s+", " "));
          caller.process().afterMillis(RETRY_MILLIS, () -> ask(method, request, isRight, wrong));
        };
    send(
        method,
        request,
        response -> {
          if (isRight.test(response)) {
            wrong.clear();
          } else {
            again.accept(response);
          }
        },
        again::accept);
  }

  <Q, R> void send(
      MethodDescriptor<Q, R> method, Q request, Consumer<R> got, Consumer<CallError> failed) {
    String name = String.valueOf(method.getBareMethodName());
    var ask = new Caller.Ask(name, caller.random().pick(healthy), CALL_MILLIS, false);
    caller.call(method, request, ask, got, failed);
  }

  /** Waits until the codes of the health's findings are right. */
  boolean awaitFindings(String rule, Predicate<List<String>> areRight) {
    return ask(
        rule,
        ClusterServiceGrpc.getGetClusterHealthMethod(),
        GetClusterHealthRequest.getDefaultInstance(),
        health -> areRight.test(health.getFindingsList().stream().map(Finding::getCode).toList()));
  }

  /** A write of one record with a key. */
  public static ProduceRequest write(String topic, int partition, String key) {
    ByteString bytes = ByteString.copyFromUtf8(key);
    ProduceRequest.Builder request =
        ProduceRequest.newBuilder().setTopic(topic).setPartition(partition);
    request.getBatchBuilder().getRecordsBuilder().addRecordsBuilder().setKey(bytes).setValue(bytes);
    return request.build();
  }
}
