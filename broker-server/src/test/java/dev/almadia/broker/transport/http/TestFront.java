// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.http;

import static dev.almadia.broker.transport.http.RawHttp.JSON;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.almadia.broker.config.Bound;
import dev.almadia.broker.config.BrokerConfig;
import dev.almadia.broker.config.ConfigException;
import dev.almadia.broker.config.ConfigLoader;
import dev.almadia.broker.config.Endpoint;
import dev.almadia.broker.config.HttpAccess;
import dev.almadia.broker.config.MemoryBounds;
import dev.almadia.broker.config.SecurityConfig;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.access.AccessImage;
import dev.almadia.broker.metadata.core.access.ApiTokens;
import dev.almadia.broker.security.AccessControl;
import dev.almadia.broker.security.ManualTime;
import dev.almadia.broker.security.SecurityRuntime;
import dev.almadia.broker.security.audit.AuditLog;
import dev.almadia.broker.security.auth.Authenticator;
import dev.almadia.broker.security.quota.Quotas;
import dev.almadia.broker.security.tls.BrokerTls;
import dev.almadia.broker.transport.grpc.Answers;
import dev.almadia.broker.transport.grpc.GrpcServers;
import dev.almadia.broker.transport.grpc.Statuses;
import dev.almadia.broker.transport.http.RawHttp.Response;
import dev.almadia.internal.v1.ChangeAccess;
import dev.almadia.v1.ConsumerServiceGrpc;
import dev.almadia.v1.DecodeRequest;
import dev.almadia.v1.DecodeResponse;
import dev.almadia.v1.FetchRequest;
import dev.almadia.v1.FetchResponse;
import dev.almadia.v1.LeasedRecord;
import dev.almadia.v1.ListSchemasRequest;
import dev.almadia.v1.ListSchemasResponse;
import dev.almadia.v1.PrincipalQuota;
import dev.almadia.v1.ProduceRequest;
import dev.almadia.v1.ProduceResponse;
import dev.almadia.v1.ProducerServiceGrpc;
import dev.almadia.v1.QueueServiceGrpc;
import dev.almadia.v1.ReceiveRequest;
import dev.almadia.v1.ReceiveResponse;
import dev.almadia.v1.SchemaServiceGrpc;
import dev.almadia.v1.SchemaVersion;
import dev.almadia.v1.SecurityMode;
import dev.almadia.v1.SettleRequest;
import dev.almadia.v1.SettleResponse;
import dev.almadia.v1.Settlement;
import dev.almadia.v1.StoredBatch;
import dev.almadia.v1.SubscribeRequest;
import dev.almadia.v1.SubscribeResponse;
import dev.almadia.v1.SubscribedRecords;
import dev.almadia.v1.WriteOutcome;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.Closeable;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.ReentrantLock;

/** An HTTP port on loopback, with services that a test controls. */
final class TestFront implements Closeable {
  static final String FETCH = "POST /almadia.v1.ConsumerService/Fetch";
  static final String SUBSCRIBE = "POST /almadia.v1.ConsumerService/Subscribe";
  static final String PRODUCE = "POST /almadia.v1.ProducerService/Produce";

  /** The list of subjects has so many pages. */
  static final int PAGES = 50;

  final AtomicInteger builds = new AtomicInteger();
  final AtomicInteger started = new AtomicInteger();
  final AtomicInteger cancelled = new AtomicInteger();
  final AtomicInteger produced = new AtomicInteger();
  final AtomicLong streamedBytes = new AtomicLong();
  final AtomicReference<SecurityMode> mode = new AtomicReference<>(SecurityMode.SECURITY_MODE_OFF);
  final List<Settlement> settled = new CopyOnWriteArrayList<>();
  final List<String> audited = new CopyOnWriteArrayList<>();

  /** A scrape waits while a test holds it. */
  final ReentrantLock rendering = new ReentrantLock();

  final ManualTime time = new ManualTime();
  final Map<String, PrincipalQuota> quotas = new ConcurrentHashMap<>();
  final MemoryBounds memory;
  final HttpFront front;
  private volatile AccessImage keys = AccessImage.EMPTY;
  private final List<RawHttp> clients = new ArrayList<>();

  TestFront(HttpLimits limits, Map<String, String> settings) throws Exception {
    this(limits, settings, 200 << 20);
  }

  /** Requests and responses may each take so many bytes. */
  TestFront(HttpLimits limits, Map<String, String> settings, long bytes) throws Exception {
    var bounds =
        Map.of(Bound.REQUESTS.setting().key(), bytes, Bound.RESPONSES.setting().key(), bytes);
    memory = new MemoryBounds(1, new BrokerConfig.Memory(0, 0, 0, 0, 0, 0, 0, bounds));
    GrpcServers servers = new GrpcServers(new SimpleMeterRegistry(), method -> Decision.ok(), 10);
    front =
        HttpFront.start(
            new Endpoint("127.0.0.1", 0),
            "test-",
            access(settings),
            new HttpFront.Content(
                this::render,
                Map.of("live", Map.of(), "ready", Map.of("b", () -> false, "a", () -> true)),
                () -> {
                  builds.incrementAndGet();
                  return List.of(
                      servers.forHttp(new Reads().bindService()),
                      servers.forHttp(new Writes().bindService()),
                      servers.forHttp(new Subjects().bindService()),
                      servers.forHttp(new Jobs().bindService()));
                },
                security(settings.containsKey("metrics-open")),
                memory),
            limits);
  }

  private String render() {
    rendering.lock();
    try {
      return "metrics";
    } finally {
      rendering.unlock();
    }
  }

  private HttpSecurity security(boolean metricsOpen) {
    SecurityRuntime runtime = time.runtime;
    var state =
        new AccessControl.State(
            () -> MetadataImage.EMPTY, mode::get, () -> true, () -> false, () -> "");
    return new HttpSecurity(
        BrokerTls.NONE,
        new AccessControl(
            1,
            SecurityConfig.NONE,
            state,
            new Authenticator(
                null, () -> keys, () -> CompletableFuture.completedFuture(Decision.Ok.OK), runtime),
            new AuditLog(runtime, audited::add)),
        new Quotas(quotas::get, runtime),
        null,
        metricsOpen);
  }

  static HttpAccess access(Map<String, String> settings) throws ConfigException {
    Map<String, String> all =
        new HashMap<>(
            Map.of("broker-id", "1", "data", "unused", "initial-brokers", "1=127.0.0.1:1"));
    all.putAll(settings);
    return ConfigLoader.load(null, all).network().httpAccess();
  }

  /** Creates an API key and returns its header. In observe mode, a key counts without TLS. */
  String team(String name) {
    mode.set(SecurityMode.SECURITY_MODE_OBSERVE);
    String token =
        ApiTokens.format(
            Arrays.copyOf(name.getBytes(StandardCharsets.UTF_8), ApiTokens.RANDOM_BYTES));
    ChangeAccess.Builder change = ChangeAccess.newBuilder();
    change
        .addPutKeysBuilder()
        .setSha256(ApiTokens.hash(token))
        .getKeyBuilder()
        .setId(ApiTokens.idOf(token))
        .setName(name);
    keys = keys.apply(keys.revision() + 1, change.build());
    return "authorization: Bearer " + token;
  }

  RawHttp connect() throws IOException {
    RawHttp client = new RawHttp(front.port());
    clients.add(client);
    return client;
  }

  /** Sends a request for a topic, and leaves its response unread. */
  RawHttp begin(String line, String topic) throws IOException {
    return connect().request(line, ByteString.copyFromUtf8("{\"topic\":\"" + topic + "\"}"), JSON);
  }

  Response call(String line, String body, String... headers) throws IOException {
    return RawHttp.call(front.port(), line, ByteString.copyFromUtf8(body), headers);
  }

  void resetClients() throws IOException {
    for (RawHttp client : clients) {
      client.reset();
    }
  }

  void assertMonitored(String... headers) throws IOException {
    assertThat(call("GET /health/live", "", headers).status()).isEqualTo(200);
    assertThat(call("GET /metrics", "", headers).status()).isEqualTo(200);
  }

  @Override
  public void close() throws IOException {
    for (RawHttp client : clients) {
      client.close();
    }
    front.close();
  }

  /** The topic "silent" never answers, and "endless" sends as fast as flow control allows. */
  private final class Reads extends ConsumerServiceGrpc.ConsumerServiceImplBase {
    @Override
    public void fetch(FetchRequest request, StreamObserver<FetchResponse> observer) {
      var out = watch(observer);
      if (!request.getTopic().equals("silent")) {
        Answers.send(
            out,
            FetchResponse.newBuilder()
                .setNextOffset(request.getPartition())
                .addBatches(batch((int) request.getMaxBytes()))
                .build());
      }
    }

    @Override
    public void subscribe(SubscribeRequest request, StreamObserver<SubscribeResponse> observer) {
      var out = watch(observer);
      var message =
          SubscribeResponse.newBuilder()
              .setRecords(SubscribedRecords.newBuilder().addBatches(batch(100_000)))
              .build();
      out.setOnReadyHandler(() -> {
        while (request.getTopic().equals("endless") && out.isReady()) {
          streamedBytes.addAndGet(message.getSerializedSize());
          out.onNext(message);
        }
      });
      if (request.getTopic().isEmpty()) {
        Answers.send(out, SubscribeResponse.getDefaultInstance());
      }
    }

    private StoredBatch batch(int bytes) {
      return StoredBatch.newBuilder().setTransactionId("x".repeat(bytes)).build();
    }

    private <R> ServerCallStreamObserver<R> watch(StreamObserver<R> observer) {
      var out = (ServerCallStreamObserver<R>) observer;
      out.setOnCancelHandler(cancelled::incrementAndGet);
      started.incrementAndGet();
      return out;
    }
  }

  /** It always has one job. */
  private final class Jobs extends QueueServiceGrpc.QueueServiceImplBase {
    @Override
    public void receive(ReceiveRequest request, StreamObserver<ReceiveResponse> out) {
      Answers.send(
          out,
          ReceiveResponse.newBuilder()
              .addRecords(LeasedRecord.newBuilder().setLease("one"))
              .build());
    }

    @Override
    public void settle(SettleRequest request, StreamObserver<SettleResponse> out) {
      settled.addAll(request.getSettlementsList());
      Answers.send(out, SettleResponse.getDefaultInstance());
    }
  }

  /** A registry that has no leader for Decode, or for the page whose number is the prefix. */
  private final class Subjects extends SchemaServiceGrpc.SchemaServiceImplBase {
    @Override
    public void decode(DecodeRequest request, StreamObserver<DecodeResponse> out) {
      out.onError(Statuses.toException(Errors.noLeader(".schemas", 0)));
    }

    @Override
    public void listSchemas(ListSchemasRequest request, StreamObserver<ListSchemasResponse> out) {
      started.incrementAndGet();
      String page = request.getPageToken().isEmpty() ? "0" : request.getPageToken();
      int next = Integer.parseInt(page) + 1;
      if (page.equals(request.getSubjectPrefix())) {
        out.onError(Statuses.toException(Errors.noLeader(".schemas", 0)));
        return;
      }
      Answers.send(
          out,
          ListSchemasResponse.newBuilder()
              .addVersions(SchemaVersion.newBuilder().setSubject(page))
              .setNextPageToken(next == PAGES ? "" : String.valueOf(next))
              .build());
    }
  }

  /** Only the first record of a batch is stored. The topic "busy" refuses every second call. */
  private final class Writes extends ProducerServiceGrpc.ProducerServiceImplBase {
    @Override
    public void produce(ProduceRequest request, StreamObserver<ProduceResponse> out) {
      if (produced.incrementAndGet() % 2 == 0 && request.getTopic().equals("busy")) {
        out.onError(Statuses.toException(Errors.throttled("produce buffer", 1)));
        return;
      }
      ProduceResponse.Builder response = ProduceResponse.newBuilder();
      response
          .addResultsBuilder()
          .addRecordIndexes(0)
          .setOutcome(WriteOutcome.WRITE_OUTCOME_APPLIED);
      for (int i = 1; i < request.getBatch().getRecords().getRecordsCount(); i++) {
        response
            .addResultsBuilder()
            .setPartition(i)
            .addRecordIndexes(i)
            .setOutcome(WriteOutcome.WRITE_OUTCOME_NOT_APPLIED)
            .setFailure(Statuses.toFailure(Errors.noLeader("t", i)));
      }
      Answers.send(out, response.build());
    }
  }
}
