// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.group;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.util.concurrent.Futures;
import com.google.protobuf.ByteString;
import dev.almadia.simulation.cluster.BrokerLimits;
import dev.almadia.simulation.cluster.ClusterOptions;
import dev.almadia.simulation.cluster.Convergence;
import dev.almadia.simulation.cluster.SimBroker;
import dev.almadia.simulation.cluster.SimCluster;
import dev.almadia.simulation.kernel.SimProcess;
import dev.almadia.simulation.kernel.SimRandom;
import dev.almadia.v1.CreateTopicRequest;
import dev.almadia.v1.ProduceRequest;
import dev.almadia.v1.ProducerServiceGrpc;
import dev.almadia.v1.Record;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicConfig;
import dev.almadia.v1.TopicServiceGrpc;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.MethodDescriptor;
import io.grpc.stub.ClientCalls;
import java.util.List;
import java.util.concurrent.Future;
import java.util.function.BooleanSupplier;

/** Three simulated brokers with one topic, for tests that use only stubs. */
public final class StubCluster {
  public static final String TOPIC = "orders";
  static final String GROUP = "billing";

  public final SimCluster brokers;
  final SimProcess client;

  public StubCluster(int partitions, TopicConfig config) {
    ClusterOptions options = new ClusterOptions(3, 1, BrokerLimits.usual(), 200, 20, false, 0, 0);
    brokers = new SimCluster(new SimRandom(1), options, null);
    brokers.brokers().forEach(SimBroker::start);
    Convergence formed = Convergence.atRest(brokers, List.of(1, 2, 3));
    await(10_000, () -> formed.missing() == null);
    client = brokers.newClient();
    Topic.Builder topic =
        Topic.newBuilder().setTopic(TOPIC).setPartitions(partitions).setConfig(config);
    call(
        TopicServiceGrpc.getCreateTopicMethod(),
        CreateTopicRequest.newBuilder().setTopic(topic).build());
  }

  Channel channel() {
    return brokers.channel(client, 1);
  }

  /** Runs the cluster until the condition holds, which must be within this simulated time. */
  public void await(long millisMax, BooleanSupplier holds) {
    assertThat(brokers.runUntil(millisMax, holds)).isTrue();
  }

  public <Q, R> R call(MethodDescriptor<Q, R> method, Q request) {
    Future<R> response =
        ClientCalls.futureUnaryCall(channel().newCall(method, CallOptions.DEFAULT), request);
    await(30_000, response::isDone);
    return Futures.getUnchecked(response);
  }

  /** Writes one batch with the keys of this range. */
  public void write(int partition, int fromKey, int toKey, boolean areTombstones) {
    ProduceRequest.Builder request =
        ProduceRequest.newBuilder().setTopic(TOPIC).setPartition(partition);
    for (int key = fromKey; key < toKey; key++) {
      Record.Builder record = Record.newBuilder().setKey(ByteString.copyFromUtf8("key-" + key));
      request
          .getBatchBuilder()
          .getRecordsBuilder()
          .addRecords(areTombstones ? record : record.setValue(record.getKey()));
    }
    call(ProducerServiceGrpc.getProduceMethod(), request.build());
  }
}
