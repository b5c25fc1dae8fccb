// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.found;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.google.common.util.concurrent.Futures;
import com.google.protobuf.ByteString;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.metadata.core.topics.TopicNames;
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
import dev.almadia.v1.BeginTransactionRequest;
import dev.almadia.v1.BeginTransactionResponse;
import dev.almadia.v1.Binding;
import dev.almadia.v1.ClusterServiceGrpc;
import dev.almadia.v1.ConsumeOpen;
import dev.almadia.v1.ConsumeRequest;
import dev.almadia.v1.ConsumerServiceGrpc;
import dev.almadia.v1.CreateQueueGroupRequest;
import dev.almadia.v1.CreateTopicRequest;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.FetchRequest;
import dev.almadia.v1.GetClusterRequest;
import dev.almadia.v1.GrantRoleRequest;
import dev.almadia.v1.GroupServiceGrpc;
import dev.almadia.v1.ImportSchemasRequest;
import dev.almadia.v1.ListDeadLettersRequest;
import dev.almadia.v1.ListGroupsRequest;
import dev.almadia.v1.ListSchemasRequest;
import dev.almadia.v1.ListTransactionsRequest;
import dev.almadia.v1.Position;
import dev.almadia.v1.ProduceRequest;
import dev.almadia.v1.ProducerServiceGrpc;
import dev.almadia.v1.QueueConfig;
import dev.almadia.v1.QueueServiceGrpc;
import dev.almadia.v1.ReceiveRequest;
import dev.almadia.v1.RegisterSchemaRequest;
import dev.almadia.v1.RevokeRoleRequest;
import dev.almadia.v1.Schema;
import dev.almadia.v1.SchemaServiceGrpc;
import dev.almadia.v1.SettleAction;
import dev.almadia.v1.SettleRequest;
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
 * One broker is cut off from the metadata leader only, and misses the revocation of a tenant's
 * role. The third broker confirms it, and is the coordinator.
 */
@Tag("integration")
class MissedRevocationTest {
  private static final String TOPIC = "orders";
  private static final String DEAD = "dead";
  private static final long WAIT_MS = 20_000;
  private static final Binding TENANT =
      Binding.newBuilder().setPrincipal("cn:tenant").setRole(AccessRole.ACCESS_ROLE_ADMIN).build();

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
        GrantRoleRequest.newBuilder().setBinding(TENANT).build());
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

  @Test
  void aRevokedWriterGetsNoDeadLetterPastAConfirmedLeader() {
    createQueue();
    missRevocation();

    rejectJob();
    assertThat(deadLetters()).isZero();
  }

  @Test
  void aRevokedClientListsNoDeadLettersOfAConfirmedLeader() {
    createQueue();
    rejectJob();
    assertThat(deadLetters()).isOne();
    takeLeadership(stale, TopicNames.GROUPS);
    missRevocation();

    var fetch = asTenant(ConsumerServiceGrpc.getFetchMethod(), fetchDead());
    assertThat(outcome(fetch)).contains("PERMISSION_DENIED");
    var list =
        asTenant(
            QueueServiceGrpc.getListDeadLettersMethod(),
            ListDeadLettersRequest.newBuilder().setGroup("jobs").build());
    assertThat(outcome(list)).contains("newer permissions").doesNotContain("secret");
  }

  @Test
  void aRefusedTransferStaysRefusedAfterTheCatchUp() {
    missRevocation();

    var unused =
        asTenant(
            ClusterServiceGrpc.getTransferLeadershipMethod(),
            TransferLeadershipRequest.newBuilder()
                .setTopic(TopicNames.GROUPS)
                .setToBrokerId(stale)
                .build());
    catchUpSoon();
    long log = cluster.image().topic(TopicNames.GROUPS).partitions().get(0).raftGroupId();
    assertThat(cluster.broker(stale).views())
        .noneMatch(view -> view.groupId() == log && view.leads());
  }

  @Test
  void aRefusedJoinStaysRefusedAfterTheCatchUp() {
    missRevocation();

    var stream = tenant().newCall(ConsumerServiceGrpc.getConsumeMethod(), CallOptions.DEFAULT);
    stream.start(new ClientCall.Listener<>() {}, new Metadata());
    stream.request(Integer.MAX_VALUE);
    stream.sendMessage(
        ConsumeRequest.newBuilder()
            .setOpen(ConsumeOpen.newBuilder().setGroup("late").setMemberId("m").addTopics(TOPIC))
            .build());
    catchUpSoon();
    var groups =
        call(
            confirmed,
            GroupServiceGrpc.getListGroupsMethod(),
            ListGroupsRequest.getDefaultInstance());
    assertThat(groups.getGroupsList()).isEmpty();
  }

  @Test
  void aRefusedSchemaStaysRefusedAfterTheCatchUp() {
    createRegistry();
    missRevocation();

    var late = asTenant(SchemaServiceGrpc.getRegisterSchemaMethod(), registration("late"));
    catchUpSoon();

    assertThat(
            call(
                    confirmed,
                    SchemaServiceGrpc.getListSchemasMethod(),
                    ListSchemasRequest.getDefaultInstance())
                .toString())
        .contains("\"early\"")
        .doesNotContain("\"late\"");
    assertThat(outcome(late)).contains("PERMISSION_DENIED");
  }

  @Test
  void aRefusedDeadLetterStaysRefusedAfterTheCatchUp() {
    createQueue();
    missRevocation();

    rejectJob();
    catchUpSoon();

    assertThat(deadLetters()).isZero();
  }

  @Test
  void aRefusedImportIsNotAppliedAndHoldsUpNoOtherSchemaChange() {
    createRegistry();
    missRevocation();
    var request = ImportSchemasRequest.newBuilder();
    request
        .addVersionsBuilder()
        .setSubject("late")
        .setVersion(1)
        .getSchemaBuilder()
        .setId(7)
        .setText("\"int\"");

    var late = asTenant(SchemaServiceGrpc.getImportSchemasMethod(), request.build());
    catchUpSoon();

    var next = call(stale, SchemaServiceGrpc.getRegisterSchemaMethod(), registration("next"));
    assertThat(next.getVersion().getVersion()).isOne();
    assertThat(outcome(late)).doesNotStartWith("OK").contains(TENANT.getPrincipal());
    BrokerError refusal = Statuses.errorOf(catchThrowable(() -> await(late)).getCause());
    assertThat(refusal.reason()).isEqualTo(ErrorReason.ERROR_REASON_ACCESS_DENIED);
    assertThat(Statuses.isNotApplied(refusal)).isTrue();
  }

  private void createRegistry() {
    call(stale, SchemaServiceGrpc.getRegisterSchemaMethod(), registration("early"));
    awaitRest();
    takeLeadership(confirmed, TopicNames.SCHEMAS);
  }

  private static RegisterSchemaRequest registration(String subject) {
    return RegisterSchemaRequest.newBuilder()
        .setSubject(subject)
        .setSchema(Schema.newBuilder().setText("\"long\""))
        .build();
  }

  private void catchUpSoon() {
    cluster.runFor(200);
    cluster.world().network().open(metadataLeader, stale);
    cluster.world().network().open(stale, metadataLeader);
    long wanted = cluster.image().access().revision();
    var broker = cluster.broker(stale).running();
    assertThat(cluster.runUntil(3_500, () -> broker.access().revision() >= wanted))
        .as("caught up within the retries")
        .isTrue();
    cluster.runFor(3_000);
  }

  private void createQueue() {
    call(
        confirmed,
        TopicServiceGrpc.getCreateTopicMethod(),
        CreateTopicRequest.newBuilder()
            .setTopic(Topic.newBuilder().setTopic(DEAD).setPartitions(1))
            .build());
    awaitRest();
    takeLeadership(confirmed, DEAD);
    await(
        asTenant(
            QueueServiceGrpc.getCreateQueueGroupMethod(),
            CreateQueueGroupRequest.newBuilder()
                .setGroup("jobs")
                .addTopics(TOPIC)
                .setStart(Position.newBuilder().setOffset(0))
                .setConfig(QueueConfig.newBuilder().setDeadLetterTopic(DEAD))
                .build()));
  }

  private void rejectJob() {
    var write = ProduceRequest.newBuilder().setTopic(TOPIC).setPartition(0);
    write
        .getBatchBuilder()
        .getRecordsBuilder()
        .addRecordsBuilder()
        .setValue(ByteString.copyFromUtf8("secret"));
    await(asTenant(ProducerServiceGrpc.getProduceMethod(), write.build()));
    var receive = ReceiveRequest.newBuilder().setGroup("jobs").setTopic(TOPIC).setMaxWaitMs(5_000);
    var job = await(asTenant(QueueServiceGrpc.getReceiveMethod(), receive.build())).getRecords(0);
    var settle = SettleRequest.newBuilder().setGroup("jobs").setTopic(TOPIC);
    settle
        .addSettlementsBuilder()
        .setLease(job.getLease())
        .setAction(SettleAction.SETTLE_ACTION_REJECT);
    await(asTenant(QueueServiceGrpc.getSettleMethod(), settle.build()));
  }

  private static FetchRequest fetchDead() {
    return FetchRequest.newBuilder()
        .setTopic(DEAD)
        .setPosition(Position.newBuilder().setOffset(0))
        .build();
  }

  /** Counts them after the queue has had time to write them. */
  private int deadLetters() {
    cluster.runFor(10_000);
    return call(confirmed, ConsumerServiceGrpc.getFetchMethod(), fetchDead()).getBatchesCount();
  }

  private String outcome(Future<?> future) {
    try {
      return "OK " + await(future);
    } catch (RuntimeException e) {
      return e.toString();
    }
  }

  private Channel tenant() {
    return channel(stale, TENANT.getPrincipal());
  }

  private <Q, R> Future<R> asTenant(MethodDescriptor<Q, R> method, Q request) {
    return ClientCalls.futureUnaryCall(tenant().newCall(method, CallOptions.DEFAULT), request);
  }

  private void missRevocation() {
    cluster.world().network().cut(metadataLeader, stale);
    cluster.world().network().cut(stale, metadataLeader);
    var revoked =
        call(
            metadataLeader,
            AccessServiceGrpc.getRevokeRoleMethod(),
            RevokeRoleRequest.newBuilder().setBinding(TENANT).build());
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
    return channel(broker, SimCertificates.ADMIN);
  }

  private Channel channel(int broker, String principal) {
    Metadata certificate = new Metadata();
    certificate.put(SimCertificates.HEADER, principal);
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
