// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.found;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.util.concurrent.Futures;
import dev.almadia.broker.server.RunningBroker;
import dev.almadia.broker.transport.grpc.Statuses;
import dev.almadia.simulation.cluster.BrokerLimits;
import dev.almadia.simulation.cluster.ClusterOptions;
import dev.almadia.simulation.cluster.Convergence;
import dev.almadia.simulation.cluster.SimBroker;
import dev.almadia.simulation.cluster.SimCertificates;
import dev.almadia.simulation.cluster.SimCluster;
import dev.almadia.simulation.kernel.SimRandom;
import dev.almadia.v1.AccessRole;
import dev.almadia.v1.AccessServiceGrpc;
import dev.almadia.v1.Binding;
import dev.almadia.v1.ClusterServiceGrpc;
import dev.almadia.v1.CreateTopicRequest;
import dev.almadia.v1.Finding;
import dev.almadia.v1.GetClusterHealthRequest;
import dev.almadia.v1.GetClusterRequest;
import dev.almadia.v1.GrantRoleRequest;
import dev.almadia.v1.ListTopicsRequest;
import dev.almadia.v1.ProduceRequest;
import dev.almadia.v1.ProducerServiceGrpc;
import dev.almadia.v1.RevokeRoleRequest;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicServiceGrpc;
import dev.almadia.v1.TransferLeadershipRequest;
import dev.almadia.v1.UnsafeRecoverRequest;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A broker that may have missed a change of access refuses clients within a bounded time. */
@Tag("integration")
class OutdatedAccessTest {
  private static final String TOPIC = "orders";
  private static final String SERVED = "OK";
  private static final String REFUSED = "BROKER_STARTING";
  private static final long WAIT_MS = 20_000;
  private static final Binding TENANT =
      Binding.newBuilder().setPrincipal("cn:tenant").setRole(AccessRole.ACCESS_ROLE_ADMIN).build();
  private static final Binding OTHER = TENANT.toBuilder().setPrincipal("cn:other").build();

  private SimCluster cluster;
  private int leader;
  private int stale;
  private int third;

  private void start(int brokers) {
    cluster =
        new SimCluster(
            new SimRandom(1),
            new ClusterOptions(brokers, 1, BrokerLimits.usual(), 200, 20, false, 0, 0).secured(),
            null);
    cluster.brokers().forEach(SimBroker::start);
    awaitRest();
    assertThat(cluster.runUntil(WAIT_MS, cluster::pauseBalancing)).isTrue();
    Topic.Builder topic = Topic.newBuilder().setTopic(TOPIC).setPartitions(1);
    call(
        1,
        TopicServiceGrpc.getCreateTopicMethod(),
        CreateTopicRequest.newBuilder().setTopic(topic).build());
    for (Binding binding : List.of(TENANT, OTHER)) {
      call(
          1,
          AccessServiceGrpc.getGrantRoleMethod(),
          GrantRoleRequest.newBuilder().setBinding(binding).build());
    }
    awaitRest();
    leader =
        call(1, ClusterServiceGrpc.getGetClusterMethod(), GetClusterRequest.getDefaultInstance())
            .getMetadataLeaderBrokerId();
    stale = leader % brokers + 1;
    third = stale % brokers + 1;
  }

  @Test
  void oneCutLinkStopsNobodyUntilAChangeIsTenSecondsLate() {
    start(3);
    cut(leader, stale);
    cluster.runFor(70_000);
    revoke();
    cluster.runFor(8_000);
    assertThat(list(stale, TENANT)).isEqualTo(SERVED);

    cluster.runFor(4_000);
    assertThat(list(stale, TENANT)).isEqualTo(REFUSED);
    assertThat(running(stale).isReady()).isFalse();
    assertThat(findings(third)).contains("ACCESS_OUTDATED");

    cluster.world().network().heal();
    awaitRest();
    assertThat(list(stale, OTHER)).isEqualTo(SERVED);
    assertThat(write(stale, TENANT)).isEqualTo("ACCESS_DENIED");
  }

  @Test
  void aBrokerThatIsBehindHandsItsLeadershipsOver() {
    start(3);
    call(
        stale,
        ClusterServiceGrpc.getTransferLeadershipMethod(),
        TransferLeadershipRequest.newBuilder().setTopic(TOPIC).setToBrokerId(stale).build());
    cut(leader, stale);
    revoke();

    cluster.runFor(15_000);

    assertThat(cluster.broker(stale).views()).noneMatch(view -> view.leads());
    assertThat(write(third, OTHER)).isEqualTo(SERVED);
  }

  @Test
  void theNewsPassesThroughABrokerThatIsBehindItself() {
    start(5);
    cutOff(List.of(stale, third));
    int bridge = third % 5 + 1;
    cluster.world().network().open(third, bridge);
    cluster.world().network().open(bridge, third);
    cluster.runFor(5_000);
    revoke();

    cluster.runFor(13_000);

    assertThat(List.of(list(stale, TENANT), list(third, TENANT))).containsOnly(REFUSED);
  }

  @Test
  void anIsolatedBrokerRefusesAfterAMinuteAndAfterItsRestart() {
    start(3);
    cutOff(List.of(stale));
    revoke();
    cluster.runFor(55_000);
    assertThat(list(stale, TENANT)).isEqualTo(SERVED);
    cluster.runFor(6_000);
    assertThat(list(stale, TENANT)).isEqualTo(REFUSED);

    cluster.broker(stale).kill(true);
    cluster.broker(stale).start();
    cluster.runFor(3_000);
    assertThat(list(stale, TENANT)).isEqualTo(REFUSED);
  }

  @Test
  void anIsolatedBrokerThatMeetsAPeerLetsNoRevokedClientIn() {
    start(3);
    cutOff(List.of(stale));
    revoke();
    cluster.runFor(61_000);

    cluster.world().network().open(stale, third);
    cluster.world().network().open(third, stale);

    assertThat(cluster.runUntil(WAIT_MS, running(stale)::isReady)).isFalse();
    assertThat(running(stale).isReachable(third)).isTrue();
  }

  @Test
  void twoBrokersKeepServingWithoutTheMetadatasMajority() {
    start(5);
    List<Integer> left = cluster.image().topic(TOPIC).partitions().get(0).replicas().subList(0, 2);
    cluster.deployed().stream().filter(id -> !left.contains(id)).forEach(this::end);

    assertThat(cluster.runUntil(130_000, () -> !running(left.get(0)).isReady())).isFalse();

    assertThat(left).allMatch(id -> write(id, TENANT).equals(SERVED));
  }

  @Test
  void anIdleClusterNeverRefuses() {
    start(3);
    assertThat(cluster.runUntil(130_000, () -> !areAllReady())).isFalse();
  }

  @Test
  void theClusterServesAgainAfterAPauseAndARestartOfAllBrokers() {
    start(3);
    cluster.brokers().forEach(SimBroker::pause);
    cluster.runFor(120_000);
    cluster.brokers().forEach(SimBroker::resume);
    cluster.runFor(5_000);
    assertThat(cluster.deployed()).allMatch(id -> write(id, TENANT).equals(SERVED));

    cluster.brokers().forEach(broker -> broker.kill(true));
    cluster.brokers().forEach(SimBroker::start);
    awaitRest();
    assertThat(cluster.deployed()).allMatch(id -> write(id, TENANT).equals(SERVED));
  }

  @Test
  void anAdministratorRecoversALoneSurvivorWhichThenKeepsServing() {
    start(3);
    end(leader);
    end(third);
    cluster.runFor(61_000);
    assertThat(list(stale, TENANT)).isEqualTo(REFUSED);
    assertThat(findings(stale)).contains("ACCESS_OUTDATED", "BROKER_UNREACHABLE");

    var method = ClusterServiceGrpc.getUnsafeRecoverMethod();
    var request =
        UnsafeRecoverRequest.newBuilder().addLostBrokerIds(leader).addLostBrokerIds(third);
    var plan = call(stale, method, request.clone().setValidateOnly(true).build());
    call(stale, method, request.setConfirm(plan.getConfirm()).build());

    cluster.runFor(70_000);
    assertThat(write(stale, TENANT)).isEqualTo(SERVED);
  }

  private void end(int broker) {
    cluster.broker(broker).keepDown();
    cluster.broker(broker).kill(true);
  }

  private void cut(int one, int other) {
    cluster.world().network().cut(one, other);
    cluster.world().network().cut(other, one);
  }

  private void cutOff(List<Integer> some) {
    for (int other : cluster.deployed()) {
      if (!some.contains(other)) {
        some.forEach(one -> cut(one, other));
      }
    }
  }

  private void revoke() {
    var request = RevokeRoleRequest.newBuilder().setBinding(TENANT).build();
    assertThat(
            call(leader, AccessServiceGrpc.getRevokeRoleMethod(), request)
                .getUnconfirmedBrokerIdsList())
        .contains(stale);
  }

  private RunningBroker running(int broker) {
    return cluster.broker(broker).running();
  }

  private boolean areAllReady() {
    return cluster.deployed().stream().allMatch(id -> running(id).isReady());
  }

  private List<String> findings(int broker) {
    var request = GetClusterHealthRequest.getDefaultInstance();
    return call(broker, ClusterServiceGrpc.getGetClusterHealthMethod(), request)
        .getFindingsList()
        .stream()
        .map(Finding::getCode)
        .toList();
  }

  private String list(int broker, Binding caller) {
    var request = ListTopicsRequest.getDefaultInstance();
    return outcome(
        send(broker, caller.getPrincipal(), TopicServiceGrpc.getListTopicsMethod(), request));
  }

  private String write(int broker, Binding caller) {
    var request = ProduceRequest.newBuilder().setTopic(TOPIC).setPartition(0);
    request.getBatchBuilder().getRecordsBuilder().addRecordsBuilder();
    return outcome(
        send(
            broker,
            caller.getPrincipal(),
            ProducerServiceGrpc.getProduceMethod(),
            request.build()));
  }

  private static String outcome(Future<?> done) {
    try {
      Futures.getDone(done);
      return SERVED;
    } catch (ExecutionException e) {
      return Statuses.nameOf(Statuses.errorOf(e.getCause()));
    }
  }

  private <Q, R> R call(int broker, MethodDescriptor<Q, R> method, Q request) {
    return Futures.getUnchecked(send(broker, SimCertificates.ADMIN, method, request));
  }

  private <Q, R> Future<R> send(
      int broker, String principal, MethodDescriptor<Q, R> method, Q request) {
    Metadata certificate = new Metadata();
    certificate.put(SimCertificates.HEADER, principal);
    Channel channel =
        ClientInterceptors.intercept(
            cluster.channel(cluster.newClient(), broker),
            MetadataUtils.newAttachHeadersInterceptor(certificate));
    Future<R> future =
        ClientCalls.futureUnaryCall(channel.newCall(method, CallOptions.DEFAULT), request);
    assertThat(cluster.runUntil(WAIT_MS, future::isDone)).isTrue();
    return future;
  }

  private void awaitRest() {
    Convergence convergence = Convergence.atRest(cluster, cluster.deployed());
    assertThat(cluster.runUntil(WAIT_MS, () -> convergence.missing() == null)).isTrue();
  }
}
