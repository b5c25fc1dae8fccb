// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.grpc;

import static dev.almadia.broker.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.almadia.broker.config.Bound;
import dev.almadia.broker.config.FairShares;
import dev.almadia.broker.server.TestCluster;
import dev.almadia.v1.AccessRole;
import dev.almadia.v1.AccessServiceGrpc;
import dev.almadia.v1.Binding;
import dev.almadia.v1.ConsumeCredit;
import dev.almadia.v1.ConsumeOpen;
import dev.almadia.v1.ConsumeRequest;
import dev.almadia.v1.ConsumerServiceGrpc;
import dev.almadia.v1.CreateQueueGroupRequest;
import dev.almadia.v1.Earliest;
import dev.almadia.v1.FetchRequest;
import dev.almadia.v1.GrantRoleRequest;
import dev.almadia.v1.Position;
import dev.almadia.v1.PrincipalQuota;
import dev.almadia.v1.ProduceRequest;
import dev.almadia.v1.ProducerServiceGrpc;
import dev.almadia.v1.QueueServiceGrpc;
import dev.almadia.v1.ReceiveRequest;
import dev.almadia.v1.Record;
import dev.almadia.v1.RecordBatch;
import dev.almadia.v1.RecordSet;
import dev.almadia.v1.SchemaServiceGrpc;
import dev.almadia.v1.SetQuotaRequest;
import dev.almadia.v1.StoredBatch;
import dev.almadia.v1.SubscribeRequest;
import dev.almadia.v1.WhoAmIRequest;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ChannelCredentials;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** One team fills each part of a broker's memory over gRPC, and another is still served. */
@Tag("integration")
class MemoryGateTest {
  private static final int MIB = 1 << 20;
  private static final int RECORDS = 40;
  private static final String ANN = "ann";
  private static final Position EARLIEST =
      Position.newBuilder().setEarliest(Earliest.getDefaultInstance()).build();

  @TempDir static Path folder;
  private static TestCluster cluster;
  private static Channel bob;
  private static ChannelCredentials annsCredentials;
  private ManagedChannel ann;

  @BeforeAll
  static void start() throws Exception {
    cluster =
        new TestCluster(folder, 1)
            .secured()
            .with("call-memory-bytes", "1MiB")
            .with("request-memory-bytes", "4MiB")
            .with("response-memory-bytes", "16MiB")
            .startAll();
    cluster.createTopic("full", 1);
    cluster.createTopic("empty", 8);
    cluster.createTopic("sink", 1);
    for (String team : List.of(ANN, "bob")) {
      for (AccessRole role :
          List.of(AccessRole.ACCESS_ROLE_READER, AccessRole.ACCESS_ROLE_WRITER)) {
        var binding = Binding.newBuilder().setPrincipal(team).setRole(role).addTopicPatterns("*");
        if (role == AccessRole.ACCESS_ROLE_READER) {
          binding.addGroupPatterns("*");
        }
        admin().grantRole(GrantRoleRequest.newBuilder().setBinding(binding).build());
      }
    }
    annsCredentials = cluster.certificates().client(ANN);
    bob = cluster.channel(1, cluster.certificates().client("bob"));
    for (int i = 0; i < RECORDS; i++) {
      ProducerServiceGrpc.newBlockingStub(bob).produce(write("full"));
    }
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  @BeforeEach
  void connect() {
    ann =
        NettyChannelBuilder.forAddress("127.0.0.1", cluster.broker(1).publicPort(), annsCredentials)
            .flowControlWindow(64 << 10)
            .build();
  }

  @AfterEach
  void everythingIsReleased() {
    ann.shutdownNow();
    await()
        .untilAsserted(() ->
            assertThat(List.of(Bound.CALLS, Bound.REQUESTS, Bound.RESPONSES))
                .allSatisfy(bound -> assertThat(shares(bound).usage().largest()).isEmpty()));
  }

  @Test
  void longPollsAreBoundedInBytes() {
    var poll = fetch("empty").setMaxWaitMs(30_000).build();
    awaitRefusal(start(300, ConsumerServiceGrpc.getFetchMethod(), poll), Bound.CALLS);
    assertBobIsServed();
  }

  @Test
  void aReceiveWithoutRoomReturnsItsJobs() {
    var queues = QueueServiceGrpc.newBlockingStub(cluster.channel(1));
    cluster.createTopic("jobs", 1);
    queues.createQueueGroup(
        CreateQueueGroupRequest.newBuilder().setGroup("work").addTopics("jobs").build());
    ProducerServiceGrpc.newBlockingStub(bob).produce(write("jobs"));
    var receive =
        ReceiveRequest.newBuilder().setGroup("work").setTopic("jobs").setMaxWaitMs(30_000).build();

    try (var held = shares(Bound.RESPONSES).open("other")) {
      held.set(16 * MIB);
      assertThatThrownBy(() -> queues.receive(receive))
          .hasMessageContaining("response-memory-bytes");
    }

    assertThat(queues.receive(receive).getRecords(0).getDeliveryCount()).isOne();
  }

  @Test
  void thePartitionsOfStreamsCountToo() {
    var streams = start(80, ConsumerServiceGrpc.getSubscribeMethod(), subscribe("empty"));
    awaitRefusal(streams, Bound.CALLS);
    assertBobIsServed();
  }

  @Test
  void anAdministratorWhoseShareIsFullCanStillAdminister() {
    var who = admin().whoAmI(WhoAmIRequest.getDefaultInstance());
    try (var held = shares(Bound.CALLS).open(who.getPrincipal())) {
      held.set(7 * MIB / 8);
      assertThatThrownBy(() ->
              ConsumerServiceGrpc.newBlockingStub(cluster.channel(1)).fetch(fetch("empty").build()))
          .hasMessageContaining("call-memory-bytes");
      setQuota(PrincipalQuota.newBuilder().setMaxCalls(10_000));
    }
  }

  @Test
  void writesThatWaitForAQuotaHoldOnlyTheirOwnShare() {
    setQuota(PrincipalQuota.newBuilder().setRequestsPerSecond(15));
    try {
      awaitRefusal(
          start(140, ProducerServiceGrpc.getProduceMethod(), write("sink")), Bound.REQUESTS);
      assertBobIsServed();
    } finally {
      setQuota(PrincipalQuota.newBuilder().setMaxCalls(10_000));
    }
  }

  @Test
  void unreadResponsesAreBoundedAndThenDropped() {
    var calls = start(80, ConsumerServiceGrpc.getFetchMethod(), fetch("full").build());
    awaitRefusal(calls, Bound.RESPONSES);
    assertBobIsServed();

    await()
        .untilAsserted(() ->
            assertThat(shares(Bound.RESPONSES).isShort("spiffe://almadia/client/" + ANN))
                .isFalse());
    calls.forEach(one -> one.call.request(1));
    await()
        .untilAsserted(() ->
            assertThat(calls)
                .map(call -> call.end.getNow(Status.UNKNOWN).getCode())
                .contains(Status.Code.UNAVAILABLE));
  }

  @Test
  void stalledStreamsDropTheirBuffersAndMissNothing() {
    var subscriber = start(1, ConsumerServiceGrpc.getSubscribeMethod(), subscribe("full")).get(0);
    var open =
        ConsumeOpen.newBuilder()
            .setGroup("g")
            .setMemberId("m")
            .addTopics("full")
            .setPartitionCreditBytes(100 * MIB)
            .setInitialPosition(EARLIEST);
    var member =
        start(
                1,
                ConsumerServiceGrpc.getConsumeMethod(),
                ConsumeRequest.newBuilder().setOpen(open).build())
            .get(0);
    member.call.sendMessage(
        ConsumeRequest.newBuilder()
            .setCredit(ConsumeCredit.newBuilder().setRecords(1_000).setBytes(100 * MIB))
            .build());
    FairShares responses = shares(Bound.RESPONSES);
    // Each stream has sent a megabyte, and buffers another.
    await().until(() -> responses.used() >= 4_000_000);
    try (var others = responses.open("eve")) {
      others.set(14 * MIB);
      await().until(() -> responses.used() - others.amount() < 3_000_000);
    }
    assertBobIsServed();

    subscriber.call.request(10_000);
    member.call.request(10_000);
    List<Long> all = LongStream.range(0, RECORDS).boxed().toList();
    await()
        .untilAsserted(() -> {
          assertThat(subscriber.responses)
              .flatMap(one -> one.getRecords().getBatchesList())
              .map(StoredBatch::getFirstOffset)
              .isEqualTo(all);
          assertThat(member.responses)
              .flatMap(one -> one.getRecords().getBatchesList())
              .map(StoredBatch::getFirstOffset)
              .isEqualTo(all);
        });
  }

  @Test
  void everyResponseWithRecordsCountsAgainstTheReadQuota() {
    assertThat(
            Stream.of(
                    ConsumerServiceGrpc.getServiceDescriptor(),
                    QueueServiceGrpc.getServiceDescriptor(),
                    SchemaServiceGrpc.getServiceDescriptor())
                .flatMap(service -> service.getMethods().stream())
                .filter(QuotaGate::isRead)
                .map(MethodDescriptor::getBareMethodName))
        .containsExactlyInAnyOrder(
            "Fetch",
            "FetchPartitions",
            "Subscribe",
            "Consume",
            "GetLatest",
            "Receive",
            "ListDeadLetters");
  }

  private static FairShares shares(Bound bound) {
    return cluster.runningBroker(1).memory().of(bound);
  }

  private static AccessServiceGrpc.AccessServiceBlockingStub admin() {
    return AccessServiceGrpc.newBlockingStub(cluster.channel(1));
  }

  private static void setQuota(PrincipalQuota.Builder quota) {
    admin().setQuota(SetQuotaRequest.newBuilder().setQuota(quota.setPrincipal(ANN)).build());
  }

  private static ProduceRequest write(String topic) {
    var record = Record.newBuilder().setValue(ByteString.copyFrom(new byte[250_000]));
    return ProduceRequest.newBuilder()
        .setTopic(topic)
        .setBatch(RecordBatch.newBuilder().setRecords(RecordSet.newBuilder().addRecords(record)))
        .build();
  }

  private static FetchRequest.Builder fetch(String topic) {
    return FetchRequest.newBuilder().setTopic(topic).setPosition(EARLIEST).setMaxRecords(1);
  }

  private static SubscribeRequest subscribe(String topic) {
    return SubscribeRequest.newBuilder().setTopic(topic).setStart(EARLIEST).build();
  }

  private static void assertBobIsServed() {
    ProducerServiceGrpc.newBlockingStub(bob).produce(write("sink"));
    assertThat(
            ConsumerServiceGrpc.newBlockingStub(bob).fetch(fetch("full").build()).getBatchesCount())
        .isOne();
  }

  private static void awaitRefusal(List<? extends Unread<?, ?>> calls, Bound bound) {
    await()
        .untilAsserted(() ->
            assertThat(calls)
                .map(call -> call.end.getNow(Status.OK).toString())
                .anyMatch(status -> status.contains(bound.setting().key())));
    assertThat(shares(bound).used()).isLessThan(shares(bound).limit());
  }

  private <Q, R> List<Unread<Q, R>> start(int count, MethodDescriptor<Q, R> method, Q request) {
    List<Unread<Q, R>> calls = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      Unread<Q, R> one = new Unread<>(ann.newCall(method, CallOptions.DEFAULT));
      one.call.start(one, new Metadata());
      one.call.sendMessage(request);
      if (method.getType().clientSendsOneMessage()) {
        one.call.halfClose();
      }
      calls.add(one);
    }
    return calls;
  }

  /** A call that reads no response until the test asks for it. */
  private static final class Unread<Q, R> extends ClientCall.Listener<R> {
    final ClientCall<Q, R> call;
    final List<R> responses = new CopyOnWriteArrayList<>();
    final CompletableFuture<Status> end = new CompletableFuture<>();

    Unread(ClientCall<Q, R> call) {
      this.call = call;
    }

    @Override
    public void onMessage(R response) {
      responses.add(response);
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      end.complete(status);
    }
  }
}
