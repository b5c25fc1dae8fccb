// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.found;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.util.concurrent.Futures;
import dev.almadia.broker.metadata.core.topics.TopicNames;
import dev.almadia.simulation.cluster.BrokerLimits;
import dev.almadia.simulation.cluster.ClusterOptions;
import dev.almadia.simulation.cluster.Convergence;
import dev.almadia.simulation.cluster.SimBroker;
import dev.almadia.simulation.cluster.SimCertificates;
import dev.almadia.simulation.cluster.SimCluster;
import dev.almadia.simulation.kernel.SimRandom;
import dev.almadia.v1.AccessRole;
import dev.almadia.v1.AccessServiceGrpc;
import dev.almadia.v1.BeginTransactionRequest;
import dev.almadia.v1.BeginTransactionResponse;
import dev.almadia.v1.Binding;
import dev.almadia.v1.ClusterServiceGrpc;
import dev.almadia.v1.ConsumeOpen;
import dev.almadia.v1.ConsumeRequest;
import dev.almadia.v1.ConsumerServiceGrpc;
import dev.almadia.v1.CreateTopicRequest;
import dev.almadia.v1.GetClusterRequest;
import dev.almadia.v1.GrantRoleRequest;
import dev.almadia.v1.ListTransactionsRequest;
import dev.almadia.v1.ProduceRequest;
import dev.almadia.v1.ProducerServiceGrpc;
import dev.almadia.v1.RevokeRoleRequest;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicServiceGrpc;
import dev.almadia.v1.TransactionServiceGrpc;
import dev.almadia.v1.TransferLeadershipRequest;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * One broker is cut off from the metadata leader only, and misses the revocation of somebody else's
 * role. The third broker confirms it, and is the coordinator.
 */
@Tag("integration")
class MissedRevocationTest {
  private static final String TOPIC = "orders";
  private static final long WAIT_MS = 20_000;
  private static final Binding OTHER =
      Binding.newBuilder().setPrincipal("cn:other").setRole(AccessRole.ACCESS_ROLE_VIEWER).build();

  private final SimCluster cluster =
      new SimCluster(
          new SimRandom(1),
          new ClusterOptions(3, 1, BrokerLimits.usual(), 200, 20, false, 0, 0).secured(),
          null);
  private int metadataLeader;
  private int stale;
  private int confirmed;

  @BeforeEach
  void start() {
    cluster.brokers().forEach(SimBroker::start);
    awaitRest();
    assertThat(cluster.runUntil(WAIT_MS, cluster::pauseBalancing)).isTrue();
    assertThat(cluster.createCoordinators(1, WAIT_MS)).isTrue();
    call(
        1,
        TopicServiceGrpc.getCreateTopicMethod(),
        CreateTopicRequest.newBuilder()
            .setTopic(Topic.newBuilder().setTopic(TOPIC).setPartitions(1))
            .build());
    call(
        1,
        AccessServiceGrpc.getGrantRoleMethod(),
        GrantRoleRequest.newBuilder().setBinding(OTHER).build());
    awaitRest();
    metadataLeader =
        call(1, ClusterServiceGrpc.getGetClusterMethod(), GetClusterRequest.getDefaultInstance())
            .getMetadataLeaderBrokerId();
    stale = metadataLeader % 3 + 1;
    confirmed = stale % 3 + 1;
    takeLeadership(confirmed, TopicNames.GROUPS);
    takeLeadership(stale, TOPIC);
  }

  @Test
  void theStaleBrokerServesAgainWhenItHasCaughtUp() {
    missRevocation();
    assertThatThrownBy(() -> begin(stale)).hasMessageContaining("newer permissions");

    cluster.world().network().open(metadataLeader, stale);
    cluster.world().network().open(stale, metadataLeader);
    awaitRest();

    assertThat(begin(stale).getTransactionId()).isNotEmpty();
  }

  @Test
  void theStaleBrokerCannotTakeALeadership() {
    missRevocation();

    assertThatThrownBy(() -> takeLeadership(stale, TopicNames.GROUPS))
        .hasMessageContaining("does not lead");
  }

  @Test
  void aConsumerOnTheStaleBrokerIsToldToUseAnother() {
    CompletableFuture<Status> end = new CompletableFuture<>();
    var stream =
        channel(stale).newCall(ConsumerServiceGrpc.getConsumeMethod(), CallOptions.DEFAULT);
    stream.start(
        new ClientCall.Listener<>() {
          @Override
          public void onClose(Status status, Metadata trailers) {
            end.complete(status);
          }
        },
        new Metadata());
    stream.request(Integer.MAX_VALUE);
    stream.sendMessage(
        ConsumeRequest.newBuilder()
            .setOpen(ConsumeOpen.newBuilder().setGroup("billing").addTopics(TOPIC))
            .build());
    assertThat(cluster.runUntil(2_000, end::isDone)).isFalse();

    missRevocation();

    assertThat(await(end).getDescription()).contains("use another broker");
  }

  @Test
  void theStaleBrokerStillEndsAnAbandonedTransaction() {
    missRevocation();
    var write =
        ProduceRequest.newBuilder()
            .setTopic(TOPIC)
            .setPartition(0)
            .setTransaction(begin(confirmed).getTransaction());
    write.getBatchBuilder().getRecordsBuilder().addRecordsBuilder();
    call(confirmed, ProducerServiceGrpc.getProduceMethod(), write.build());
    assertThat(openTransactions()).isOne();

    cluster.runFor(WAIT_MS);

    assertThat(openTransactions()).isZero();
  }

  private void missRevocation() {
    cluster.world().network().cut(metadataLeader, stale);
    cluster.world().network().cut(stale, metadataLeader);
    var revoked =
        call(
            metadataLeader,
            AccessServiceGrpc.getRevokeRoleMethod(),
            RevokeRoleRequest.newBuilder().setBinding(OTHER).build());
    assertThat(revoked.getUnconfirmedBrokerIdsList()).containsExactly(stale);
  }

  private BeginTransactionResponse begin(int broker) {
    return call(
        broker,
        TransactionServiceGrpc.getBeginTransactionMethod(),
        BeginTransactionRequest.newBuilder().setProducerId("importer").build());
  }

  private int openTransactions() {
    return call(
            confirmed,
            TransactionServiceGrpc.getListTransactionsMethod(),
            ListTransactionsRequest.getDefaultInstance())
        .getTransactionsCount();
  }

  private void takeLeadership(int broker, String topic) {
    call(
        broker,
        ClusterServiceGrpc.getTransferLeadershipMethod(),
        TransferLeadershipRequest.newBuilder().setTopic(topic).setToBrokerId(broker).build());
  }

  private void awaitRest() {
    Convergence convergence = Convergence.atRest(cluster, List.of(1, 2, 3));
    assertThat(cluster.runUntil(WAIT_MS, () -> convergence.missing() == null)).isTrue();
  }

  private Channel channel(int broker) {
    Metadata certificate = new Metadata();
    certificate.put(SimCertificates.HEADER, SimCertificates.ADMIN);
    return ClientInterceptors.intercept(
        cluster.channel(cluster.newClient(), broker),
        MetadataUtils.newAttachHeadersInterceptor(certificate));
  }

  private <Q, R> R call(int broker, MethodDescriptor<Q, R> method, Q request) {
    return await(
        ClientCalls.futureUnaryCall(channel(broker).newCall(method, CallOptions.DEFAULT), request));
  }

  private <R> R await(Future<R> future) {
    assertThat(cluster.runUntil(WAIT_MS, future::isDone)).isTrue();
    return Futures.getUnchecked(future);
  }
}
