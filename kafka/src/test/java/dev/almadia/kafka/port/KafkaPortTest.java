// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.port;

import static dev.almadia.broker.Waits.HANG_MS;
import static dev.almadia.broker.Waits.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.management.ThreadMXBean;
import dev.almadia.broker.config.Bound;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Caller;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.metrics.Defects;
import dev.almadia.kafka.RawClient;
import dev.almadia.kafka.TestPort;
import dev.almadia.kafka.api.Api;
import dev.almadia.kafka.api.SharedRecords;
import dev.almadia.kafka.port.Refusal.Reason;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.Permission;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.FetchableTopicResponse;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.HeartbeatResponseData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.requests.RequestHeader;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class KafkaPortTest {
  private static final int MIB = 1 << 20;
  private static final byte[] RECORDS = new byte[MIB + 7];

  static {
    new Random(1).nextBytes(RECORDS);
  }

  private final TestPort host = new TestPort();
  private final BlockingQueue<CompletableFuture<ProduceResponseData>> writes =
      new LinkedBlockingQueue<>();
  private final AtomicInteger heartbeats = new AtomicInteger();
  private final List<RawClient> clients = new ArrayList<>();
  private KafkaPort port;

  private void start() throws IOException {
    start(TestPort.limits(100, 0, 64 * MIB, 1000, 600));
  }

  private void start(PortLimits limits) throws IOException {
    port =
        host.start(
            List.of(
                Api.forAnyPrincipal(ProduceRequestData.class, (context, request) -> startWrite()),
                Api.forAnyPrincipal(
                    OffsetCommitRequestData.class,
                    (context, request) ->
                        startWrite().thenApply(written -> new OffsetCommitResponseData())),
                Api.forAnyPrincipal(
                    HeartbeatRequestData.class,
                    (context, request) -> {
                      heartbeats.incrementAndGet();
                      return CompletableFuture.completedFuture(new HeartbeatResponseData());
                    }),
                Api.forAnyPrincipal(
                    FetchRequestData.class,
                    (context, request) -> {
                      var records =
                          new SharedRecords(
                              Collections.nCopies(request.maxBytes(), ByteBuffer.wrap(RECORDS)),
                              List.of());
                      var topic =
                          new FetchableTopicResponse()
                              .setPartitions(List.of(new PartitionData().setRecords(records)));
                      return CompletableFuture.completedFuture(
                          new FetchResponseData().setResponses(List.of(topic)));
                    })),
            limits);
  }

  private CompletableFuture<ProduceResponseData> startWrite() {
    var written = new CompletableFuture<ProduceResponseData>();
    writes.add(written);
    return written;
  }

  @AfterEach
  void everyByteAndConnectionIsReturned() throws IOException {
    for (RawClient client : clients) {
      client.close();
    }
    if (port != null) {
      try {
        until(() -> port.heldBytes() == 0 && port.connections() == 0);
        assertThat(List.of(Bound.REQUESTS, Bound.RESPONSES))
            .allMatch(bound -> port.limits().memory().of(bound).used() == 0);
      } finally {
        port.close();
      }
    }
  }

  private static void until(Callable<Boolean> condition) {
    await().until(condition);
  }

  @Test
  void anIoExceptionOfAHandlerFailsItsRequestAndIsAnIncident() throws Exception {
    Defects defects = startWithFailingHeartbeats();

    HeartbeatResponseData response = connect().call(new HeartbeatRequestData());

    assertThat(response.errorCode()).isEqualTo(Errors.UNKNOWN_SERVER_ERROR.code());
    assertThat(defects.incidents()).extracting("cause.message").containsExactly("handler");
  }

  @Test
  void onlyAnIoExceptionFromTheSocketMeansThatTheClientHasLeft() throws Exception {
    host.charge =
        new Charge() {
          @Override
          public long waitMs() {
            throw undeclared(new IOException("quota"));
          }
        };
    Defects defects = startWithFailingHeartbeats();
    try (Socket resetting = new Socket(InetAddress.getLoopbackAddress(), port.port())) {
      resetting.setSoLinger(true, 0);
      until(() -> port.connections() == 1);
    }
    until(() -> port.connections() == 0);
    RawClient client = connect();

    client.send(new HeartbeatRequestData(), 0);

    assertThat(client.isClosedByBroker()).isTrue();
    assertThat(defects.incidents()).extracting("cause.message").containsExactly("quota");
  }

  private Defects startWithFailingHeartbeats() throws IOException {
    var defects = new Defects((_, _) -> {});
    Api failing =
        Api.forAnyPrincipal(
            HeartbeatRequestData.class,
            (_, _) -> {
              throw undeclared(new IOException("handler"));
            });
    Defects.Scope scope = defects.attach();
    try (scope) {
      port = host.start(List.of(failing), TestPort.limits(64 * MIB));
    }
    return defects;
  }

  /** Throws as a native method of the JDK can. */
  @SuppressWarnings("unchecked")
  private static <E extends Exception> RuntimeException undeclared(Exception thrown) throws E {
    throw (E) thrown;
  }

  private RawClient connect() throws IOException {
    var client = new RawClient(port.port());
    clients.add(client);
    return client;
  }

  private CompletableFuture<ProduceResponseData> nextWrite() throws InterruptedException {
    return writes.poll(HANG_MS, TimeUnit.MILLISECONDS);
  }

  private static ProduceRequestData produce(int acks, int bytes) {
    var request = new ProduceRequestData().setAcks((short) acks);
    request
        .topicData()
        .add(
            new TopicProduceData()
                .setName("t")
                .setPartitionData(
                    List.of(
                        new PartitionProduceData()
                            .setRecords(
                                MemoryRecords.readableRecords(ByteBuffer.allocate(bytes))))));
    return request;
  }

  private static void assertServed(RawClient client) throws IOException {
    assertThat(client.<HeartbeatResponseData>call(new HeartbeatRequestData()).errorCode()).isZero();
  }

  @Test
  void announcesTheServedApisAndProduceFromVersionZero() throws IOException {
    start();
    ApiVersionsResponseData response = connect().call(new ApiVersionsRequestData(), 0);
    assertThat(response.apiKeys())
        .extracting(api -> (int) api.apiKey())
        .containsExactly(0, 1, 8, 12, 17, 18, 36);
    assertThat(response.apiKeys().find((short) 0).minVersion()).isZero();
  }

  @Test
  void answersAnUnknownApiVersionsInVersionZeroWithItsRange() throws IOException {
    start();
    RawClient client = connect();
    client.sendFrame(HexFormat.of().parseHex("0012006300000007ffffdeadbeef"));
    ApiVersionsResponseData response =
        client.receive(new RequestHeader(ApiKeys.API_VERSIONS, (short) 0, "", 7));
    assertThat(response.errorCode()).isEqualTo(Errors.UNSUPPORTED_VERSION.code());
    assertThat(response.apiKeys().find((short) 18).maxVersion()).isEqualTo((short) 5);
    assertServed(client);
  }

  @ParameterizedTest(name = "{0}")
  @CsvSource({
    "2 GiB, 7fffffff, TOO_LARGE",
    "negative length, ffffffff, TOO_LARGE",
    "one byte too many, 06400001, TOO_LARGE",
    "HTTP, 474554202f, TOO_LARGE",
    "empty, 00000000, MALFORMED",
    "cut header, 00000005000c000000, MALFORMED",
    "no body, 0000000a000c000000000001ffff, MALFORMED",
    "unknown API, 0000000a7fff000000000001ffff, UNSUPPORTED",
    "API of brokers, 0000000a0034000000000001ffff, UNSUPPORTED",
    "future version, 0000000a000c006300000001ffff, UNSUPPORTED",
    "Produce v2, 0000000a0000000200000001ffff, UNSUPPORTED"
  })
  void closesOnlyTheConnectionOfABadFrame(String name, String hex, Reason reason)
      throws IOException {
    start();
    RawClient other = connect();
    RawClient client = connect();
    client.sendBytes(HexFormat.of().parseHex(hex));
    assertThat(client.isClosedByBroker()).isTrue();
    assertThat(host.refusals).containsExactly(reason);
    assertServed(other);
  }

  @ParameterizedTest(name = "{0}")
  @CsvSource({
    "2^31 topics, 0003000100000001ffff7fffffff",
    "a million empty names, 0003000100000001ffff000f4240",
    "4 million empty names, 0003000100000001ffff003d0900",
    "token of 2 GiB, 0024000000000001ffff7ffffff0",
    "tag of 2 GiB, 0003000900000001ffff0100f0ffffff07",
    "4 million tags, 0003000900000001ffff8092f401"
  })
  void lengthsInARequestDoNotMakeTheParserAllocateMuch(String name, String hex) {
    ByteBuffer frame = ByteBuffer.allocate(8 * MIB).put(0, HexFormat.of().parseHex(hex));
    var threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    long before = threads.getCurrentThreadAllocatedBytes();
    assertThatThrownBy(() -> RequestParser.parse(frame, api -> true).checkSize())
        .isInstanceOfAny(Refusal.class, InvalidRequestException.class);
    assertThat(threads.getCurrentThreadAllocatedBytes() - before).isLessThan(48L * MIB);
  }

  @Test
  void writesOverlapAndAreAnsweredInOrderBeforeAnotherRequestStarts() throws Exception {
    start();
    RawClient client = connect();
    List<RequestHeader> sent =
        List.of(
            client.send(produce(1, 10), 9),
            client.send(produce(1, MIB), 9),
            client.send(new HeartbeatRequestData(), 0));
    var first = nextWrite();
    nextWrite().complete(new ProduceResponseData());
    assertServed(connect());
    assertThat(heartbeats).hasValue(1);
    first.complete(new ProduceResponseData());
    for (RequestHeader header : sent) {
      client.receive(header);
    }
  }

  @Test
  void commitsOverlapButWaitForAnEarlierProduce() throws Exception {
    start();
    RawClient client = connect();
    List<RequestHeader> sent =
        List.of(
            client.send(produce(1, 10), 9),
            client.send(new OffsetCommitRequestData(), 9),
            client.send(new OffsetCommitRequestData(), 9));
    var produced = nextWrite();
    assertServed(connect());
    assertThat(writes).isEmpty();
    produced.complete(new ProduceResponseData());
    List.of(nextWrite(), nextWrite()).forEach(commit -> commit.complete(new ProduceResponseData()));
    for (RequestHeader header : sent) {
      client.receive(header);
    }
  }

  @Test
  void atMost64WritesOverlap() throws Exception {
    start();
    RawClient client = connect();
    for (int i = 0; i < 70; i++) {
      client.send(produce(0, 1), 9);
    }
    client.close();
    until(() -> writes.size() >= 64);
    assertServed(connect());
    assertThat(writes).hasSize(64);
    for (int i = 0; i < 70; i++) {
      nextWrite().complete(new ProduceResponseData());
    }
  }

  @Test
  void acksZeroGetsNoResponseAndAnErrorClosesTheConnection() throws Exception {
    start();
    RawClient client = connect();
    client.send(produce(0, 1), 9);
    nextWrite().complete(new ProduceResponseData());
    assertServed(client);
    client.send(produce(0, 1), 9);
    nextWrite().completeExceptionally(Errors.NOT_LEADER_OR_FOLLOWER.exception());
    assertThat(client.isClosedByBroker()).isTrue();
  }

  @Test
  void aFailedHandlerFailsEveryPartOfItsRequest() throws Exception {
    start();
    RawClient client = connect();
    RequestHeader header = client.send(produce(1, 1), 9);
    nextWrite()
        .completeExceptionally(
            new BrokerException(BrokerError.of(ErrorReason.ERROR_REASON_DISK_FULL, "full")));
    assertThat(Responses.errorOf(client.receive(header))).isEqualTo(Errors.KAFKA_STORAGE_ERROR);
  }

  @Test
  void sendsSharedRecordsUnchanged() throws IOException {
    start();
    FetchResponseData response = connect().call(new FetchRequestData().setMaxBytes(2));
    assertThat(SharedRecords.bytesOf(response.responses().get(0).partitions().get(0).records()))
        .isEqualTo(ByteBuffer.allocate(2 * RECORDS.length).put(RECORDS).put(RECORDS).flip());
  }

  @Test
  void silentConnectionsMakeRoomForClients() throws IOException {
    start(TestPort.limits(2, 0, MIB, 1000, 600));
    RawClient first = connect();
    assertServed(first);
    RawClient silent = connect();
    until(() -> port.connections() == 2);
    assertServed(connect());
    assertThat(silent.isClosedByBroker()).isTrue();
    assertThat(connect().isClosedByBroker()).isTrue();
    assertServed(first);
  }

  @Test
  void limitsTheConnectionsOfAnAddress() throws IOException {
    start(TestPort.limits(100, 1, MIB, 1000, 600));
    RawClient first = connect();
    assertServed(first);
    assertThat(connect().isClosedByBroker()).isTrue();
    assertServed(first);
    first.close();
    until(() -> port.connections() == 0);
    assertServed(connect());
  }

  @Test
  @Tag("integration")
  void closesIdleConnections() throws IOException {
    start(TestPort.limits(2, 0, MIB, 5, 3));
    assertThat(connect().isClosedByBroker()).isTrue();
  }

  @Test
  void anAnnouncedLengthTakesNoMemory() throws IOException {
    start();
    for (int i = 0; i < 20; i++) {
      connect().sendBytes(HexFormat.of().parseHex("0080000000"));
    }
    assertServed(connect());
    assertThat(port.heldBytes()).isLessThan(MIB);
  }

  @Test
  void requestsThatTogetherExceedTheMemoryAllFinish() throws Exception {
    start(TestPort.limits(100, 0, 4 * MIB, HANG_MS, 600));
    byte[] frame =
        RawClient.encode(new RequestHeader(ApiKeys.PRODUCE, (short) 9, "", 1), produce(1, MIB / 2));
    int most = frame.length - 10;
    for (int i = 0; i < 8; i++) {
      connect()
          .sendBytes(
              ByteBuffer.allocate(4 + most).putInt(frame.length).put(frame, 0, most).array());
    }
    until(() -> port.memory().isFull(""));
    for (RawClient client : clients) {
      client.sendBytes(Arrays.copyOfRange(frame, most, frame.length));
    }
    assertServed(connect());
    for (int i = 0; i < 8; i++) {
      nextWrite().complete(new ProduceResponseData());
    }
    assertThat(host.refusals).isEmpty();
  }

  @Test
  void closesAStalledSenderWhenMemoryIsShort() throws IOException {
    start(TestPort.limits(100, 0, MIB, 20, 60_000));
    connect().sendBytes(ByteBuffer.allocate(MIB + 4).putInt(8 * MIB).array());
    until(() -> host.refusals.contains(Reason.STALLED));
  }

  @Test
  void closesAClientThatDoesNotRead() throws IOException {
    start(TestPort.limits(100, 0, 64 * MIB, 2, 60_000));
    connect().send(new FetchRequestData().setMaxBytes(40), 12);
    until(() -> host.refusals.contains(Reason.STALLED));
  }

  @Test
  void dropsAResponseThatWouldOverdrawTheMemory() throws IOException {
    start();
    connect().send(new FetchRequestData().setMaxBytes(100), 12);
    until(() -> host.refusals.contains(Reason.MEMORY));
  }

  @Test
  void aDrainAnswersRunningRequestsFirst() throws Exception {
    start();
    RawClient idle = connect();
    assertServed(idle);
    RawClient client = connect();
    RequestHeader header = client.send(produce(1, 1), 9);
    var write = nextWrite();
    port.drain();
    assertThat(idle.isClosedByBroker()).isTrue();
    write.complete(new ProduceResponseData());
    client.receive(header);
    assertThat(client.isClosedByBroker()).isTrue();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      value = {
        "PLAIN;|ann|secret;true",
        "PLAIN;ann|ann|secret;true",
        "PLAIN;admin|ann|secret;false",
        "PLAIN;|ann|wrong;false",
        "PLAIN;secret;false",
        "OAUTHBEARER;n,,^auth=Bearer secret^^;true",
        "OAUTHBEARER;n,a=ann,^host=h^auth=Bearer secret^x=y^^;true",
        "OAUTHBEARER;n,,^auth=Basic secret^^;false"
      })
  void takesTokensInBothVersionsOfTheHandshake(String mechanism, String message, boolean isValid)
      throws IOException {
    start();
    byte[] token = message.replace('|', '\0').replace('^', '\1').getBytes(UTF_8);
    RawClient framed = connect();
    framed.call(new SaslHandshakeRequestData().setMechanism(mechanism), 1);
    assertThat(
            Responses.errorOf(framed.call(new SaslAuthenticateRequestData().setAuthBytes(token))))
        .isEqualTo(isValid ? Errors.NONE : Errors.SASL_AUTHENTICATION_FAILED);
    RawClient bare = connect();
    bare.call(new SaslHandshakeRequestData().setMechanism(mechanism), 0);
    bare.sendFrame(token);
    if (isValid) {
      assertThat(bare.receiveFrame().remaining()).isZero();
      assertServed(bare);
      assertServed(framed);
    } else {
      assertThat(bare.isClosedByBroker()).isTrue();
      assertThat(framed.isClosedByBroker()).isTrue();
    }
  }

  @Test
  void refusesOtherMechanismsAndStepsOutOfOrder() throws IOException {
    start();
    assertThat(
            Responses.errorOf(
                connect().call(new SaslHandshakeRequestData().setMechanism("GSSAPI"))))
        .isEqualTo(Errors.UNSUPPORTED_SASL_MECHANISM);
    assertThat(Responses.errorOf(connect().call(new SaslAuthenticateRequestData())))
        .isEqualTo(Errors.ILLEGAL_SASL_STATE);
    RawClient client = connect();
    client.call(new SaslHandshakeRequestData().setMechanism("PLAIN"));
    client.send(new HeartbeatRequestData(), 0);
    assertThat(client.isClosedByBroker()).isTrue();
  }

  @Test
  void answersNothingWhileTheBrokerDoesNotServe() throws IOException {
    start();
    host.serving =
        Decision.refuse(BrokerError.of(ErrorReason.ERROR_REASON_BROKER_STARTING, "It starts"));

    for (var request : List.of(new ApiVersionsRequestData(), new HeartbeatRequestData())) {
      RawClient client = connect();
      client.send(request, 0);
      assertThat(client.isClosedByBroker()).isTrue();
    }

    assertThat(host.refusals).containsExactly(Reason.NOT_SERVING, Reason.NOT_SERVING);
    assertThat(heartbeats).hasValue(0);
  }

  @Test
  void sendsNoRecordsIfAccessEndedDuringTheRequest() throws IOException {
    Api fetch =
        Api.of(
            FetchRequestData.class,
            (context, request) -> {
              host.isRevoked = context.allows(Permission.PERMISSION_TOPIC_READ, "t");
              return CompletableFuture.completedFuture(new FetchResponseData());
            },
            Permission.PERMISSION_TOPIC_READ);
    port = host.start(List.of(fetch), TestPort.limits(MIB));
    RawClient client = connect();
    client.send(new FetchRequestData(), 12);
    assertThat(client.isClosedByBroker()).isTrue();
    assertThat(host.refusals).containsExactly(Reason.UNAUTHENTICATED);
  }

  @Test
  void aWriteBeyondTheQuotaIsAnsweredAndTheNextOneWaits() throws Exception {
    AtomicInteger debtMs = new AtomicInteger();
    host.charge =
        new Charge() {
          @Override
          public long waitMs() {
            return debtMs.get();
          }

          @Override
          public void onRequest(int bytes) {
            debtMs.set(7000);
          }
        };
    start();
    RawClient client = connect();
    RequestHeader first = client.send(produce(1, 1), 9);
    client.send(produce(1, 1), 9);
    nextWrite().complete(new ProduceResponseData());
    assertThat(client.<ProduceResponseData>receive(first).throttleTimeMs()).isEqualTo(7000);
    assertThat(writes).isEmpty();
    debtMs.set(0);
    nextWrite().complete(new ProduceResponseData());
  }

  @Test
  void requestsThatWaitForAQuotaDoNotStopAnotherPrincipal() throws Exception {
    start(TestPort.limits(100, 0, MIB, HANG_MS, 600));
    AtomicInteger debtMs = new AtomicInteger(1);
    host.charge =
        new Charge() {
          @Override
          public long waitMs() {
            return debtMs.get();
          }
        };
    connect().send(produce(1, MIB + MIB / 8), 9);
    until(() -> port.memory().isFull("") && host.charges.get() == 1);

    host.charge = Charge.FREE;
    host.nextCaller = new Caller(Caller.Kind.API_KEY, "bob", List.of(), "", Caller.NEVER);
    for (int bytes : List.of(MIB / 8, 9 * MIB)) {
      RawClient bob = connect();
      RequestHeader header = bob.send(produce(1, bytes), 9);
      nextWrite().complete(new ProduceResponseData());
      bob.receive(header);
    }
    debtMs.set(0);
    nextWrite().complete(new ProduceResponseData());
    assertThat(host.refusals).isEmpty();
  }
}
