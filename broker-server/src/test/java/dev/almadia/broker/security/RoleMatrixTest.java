// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.security;

import static dev.almadia.broker.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors;
import com.google.protobuf.TextFormat;
import dev.almadia.broker.coordinator.GroupStream;
import dev.almadia.broker.coordinator.TransactionCalls;
import dev.almadia.broker.partition.core.transaction.Handles;
import dev.almadia.broker.server.TestCluster;
import dev.almadia.broker.server.TextCall;
import dev.almadia.broker.server.gate.Protos;
import dev.almadia.broker.transport.grpc.ForwardedCallers;
import dev.almadia.internal.v1.TransactionHandle;
import dev.almadia.v1.AccessServiceGrpc;
import dev.almadia.v1.CreateApiKeyRequest;
import dev.almadia.v1.TransactionState;
import io.grpc.Channel;
import io.grpc.ChannelCredentials;
import io.grpc.ClientInterceptors;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.health.v1.HealthProto;
import io.grpc.stub.MetadataUtils;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Calls every RPC with every role on an enforcing cluster. It has two brokers and each cell goes to
 * both, so once to the leader and once through another broker.
 */
@Order(1)
@Tag("integration")
class RoleMatrixTest {
  private static final String BATCH = "batch {records {records {value: 'x'}}}";
  private static final Map<Character, String> ROLES =
      Map.of(
          'V', "VIEWER", 'R', "READER", 'W', "WRITER", 'O', "OWNER", 'P', "OPERATOR", 'A', "ADMIN");

  /** A role's letter, and the prefix of its patterns. */
  private static final List<String> PRINCIPALS =
      List.of("Va", "Ra", "Wa", "Oa", "Pa", "Aa", "Na", "Vb", "Rb", "Wb", "Ob");

  private static final Map<String, String> TOKENS = new HashMap<>();
  private static final List<Channel> ANONYMOUS = new ArrayList<>();
  private static TestCluster cluster;

  @BeforeAll
  static void start(@TempDir Path folder) throws Exception {
    // Each change of rights waits for a heartbeat.
    cluster =
        new TestCluster(folder, 2)
            .with("tick-ms", "10")
            .with("heartbeat-ms", "20")
            .secured()
            .startAll();
    for (int id : cluster.running()) {
      ANONYMOUS.add(cluster.channel(id, cluster.certificates().anonymous()));
    }
    for (String topic : List.of("a.t", "c.t")) {
      create(topic);
    }
    for (String group : List.of("a.g", "c.g")) {
      admin(
          "CommitOffsets",
          "group: '" + group + "' offsets {source {topic: 'a.t'}} offsets {source {topic: 'c.t'}}");
    }
    for (String subject : List.of("a.t-value", "c.t-value", "a.shared")) {
      admin("RegisterSchema", "subject: '" + subject + "' schema {text: '\"int\"'}");
    }
    PRINCIPALS.forEach(name -> createKey(name, name.charAt(1) + ".*"));
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  private static void create(String topic) {
    admin("CreateTopic", "topic {topic: '" + topic + "' partitions: 1 replication_factor: 2}");
    cluster.awaitSettled();
    produce(topic, "before");
  }

  private static void produce(String topic, String value) {
    admin("Produce", "topic: '" + topic + "' " + BATCH.replace("x", value));
  }

  /** The name's first letter chooses the role. */
  private static void createKey(String name, String pattern) {
    TOKENS.put(
        name,
        cluster
            .confirmed(
                AccessServiceGrpc.newBlockingStub(cluster.channel(1))
                    .createApiKey(CreateApiKeyRequest.newBuilder().setName(name).build()))
            .getToken());
    char role = name.charAt(0);
    String patterns =
        switch (role) {
          case 'V' -> "topic_patterns: $ group_patterns: $ producer_patterns: $";
          case 'O' ->
              "topic_patterns: $ group_patterns: $ producer_patterns: $ subject_patterns: $";
          case 'R' -> "topic_patterns: $ group_patterns: $";
          case 'W' -> "topic_patterns: $ producer_patterns: $ subject_patterns: $";
          default -> "";
        };
    if (role != 'N') {
      admin("GrantRole", binding(name, patterns.replace("$", "'" + pattern + "'")));
    }
  }

  private static String binding(String name, String patterns) {
    return "binding {principal: 'key:%s' role: ACCESS_ROLE_%s %s}"
        .formatted(name, ROLES.get(name.charAt(0)), patterns);
  }

  private static void admin(String rpc, String request) {
    String answer = new TextCall(cluster.channel(1), rpc, request).first();
    assertThat(answer).startsWith("OK");
    if (answer.contains("unconfirmed_broker_ids")) {
      cluster.awaitSettled();
    }
  }

  private static Channel as(String name, int brokerId) {
    return with(ANONYMOUS.get(brokerId - 1), "authorization", "Bearer " + TOKENS.get(name));
  }

  private static Channel with(Channel channel, String header, String value) {
    Metadata headers = new Metadata();
    headers.put(Metadata.Key.of(header, Metadata.ASCII_STRING_MARSHALLER), value);
    return ClientInterceptors.intercept(
        channel, MetadataUtils.newAttachHeadersInterceptor(headers));
  }

  private static String call(String name, String rpc, String request) {
    return new TextCall(as(name, 2), rpc, request).first();
  }

  private static String quoted(ByteString bytes) {
    return "'" + TextFormat.escapeBytes(bytes) + "'";
  }

  private static String idOf(ByteString handle) {
    return "'" + Handles.decode(handle).value().getId() + "'";
  }

  @Test
  void everyCellIsAsTheTableSays() throws IOException {
    List<String[]> rows =
        Files.readAllLines(Path.of("src/test/resources/role-matrix.txt")).stream()
            .filter(line -> !line.isEmpty() && !line.startsWith("#"))
            .map(line -> line.split(" *\\| *", -1))
            .toList();
    assertThat(rows.stream().map(row -> row[0]))
        .containsAll(
            Protos.publicRpcs().stream().map(Descriptors.MethodDescriptor::getName).toList());
    ByteString handle =
        new TransactionCalls(cluster.channel(1))
            .begin(TransactionCalls.options().setProducerId("a.tx").setTimeoutMs(900_000));
    GroupStream.open(cluster.channel(1), GroupStream.terms("c.busy", "c.t")).awaitOpened();
    List<String> wrong = new ArrayList<>();

    for (String[] row : rows) {
      UnaryOperator<String> filled =
          text ->
              text.replace("$BATCH", BATCH)
                  .replace("$ID", idOf(handle))
                  .replace("$HANDLE", quoted(handle));
      for (int brokerId : cluster.running()) {
        wrong.addAll(wrongCells(row, filled, brokerId));
      }
    }

    assertThat(wrong).isEmpty();
  }

  /**
   * Each refusal is also compared with the one for names that do not exist. Refused calls run at
   * the same time.
   */
  private static List<String> wrongCells(String[] row, UnaryOperator<String> filled, int brokerId) {
    List<String> wrong = new ArrayList<>();
    List<Runnable> checks = new ArrayList<>();
    String missing = row[4].replaceAll("\"([ac])\\.", "\"$1.absent-");
    for (String name : PRINCIPALS) {
      boolean isAllowed = row[name.endsWith("a") ? 1 : 2].indexOf(name.charAt(0)) >= 0;
      TextCall call = new TextCall(as(name, brokerId), row[0], filled.apply(row[4]));
      TextCall twin =
          isAllowed || missing.equals(row[4])
              ? null
              : new TextCall(as(name, brokerId), row[0], filled.apply(missing));
      Runnable check =
          () -> {
            String answer = call.first();
            if (isPartial(answer)) {
              answer = awaitWhole(as(name, brokerId), row[0], filled.apply(row[4]));
            }
            if (!answer.startsWith(isAllowed ? row[3] : "ACCESS_DENIED")
                || (twin != null && !twin.first().replace("absent-", "").equals(answer))) {
              wrong.add(
                  "%n%s {%s} as %s at %d: %s".formatted(row[0], row[4], name, brokerId, answer));
            }
          };
      if (isAllowed) {
        check.run();
      } else {
        checks.add(check);
      }
    }
    checks.forEach(Runnable::run);
    return wrong;
  }

  /** Whether the other broker's part is missing, because it refused or answered late. */
  private static boolean isPartial(String answer) {
    return answer.contains("failure {")
        || answer.contains("missing_broker_ids")
        || answer.startsWith("READ_TIMEOUT");
  }

  /** A late broker answers in time sooner or later; one that refuses never does. */
  private static String awaitWhole(Channel channel, String rpc, String request) {
    return await()
        .alias(rpc + " {" + request + "}")
        .until(() -> new TextCall(channel, rpc, request).first(), answer -> !isPartial(answer));
  }

  @Test
  void onlyHealthIsServedWithoutTlsOrCredentials() {
    Channel plain = cluster.channel(1, InsecureChannelCredentials.create());
    for (Descriptors.MethodDescriptor rpc : Protos.publicRpcs()) {
      assertThat(new TextCall(plain, rpc, "").first()).startsWith("TLS_REQUIRED");
      assertThat(new TextCall(ANONYMOUS.get(0), rpc, "").first()).startsWith("UNAUTHENTICATED");
    }
    assertThat(
            Protos.rpcsOf(HealthProto.getDescriptor()).filter(rpc -> !rpc.getName().equals("List")))
        .allSatisfy(rpc -> assertThat(new TextCall(plain, rpc, "").first()).startsWith("OK"));
  }

  @Test
  void aClientCannotActAsABroker() {
    Channel forged =
        with(
            with(as("Na", 1), "almadia-caller", ForwardedCallers.SYSTEM), "almadia-forwarded", "2");
    assertThat(new TextCall(forged, "GetTopic", "topic: 'a.t'").first())
        .startsWith("ACCESS_DENIED");
    ManagedChannel internal = toInternalPort(cluster.certificates().client("admin"));
    for (Descriptors.MethodDescriptor rpc : Protos.internalRpcs()) {
      assertThat(new TextCall(cluster.channel(1), rpc, "").first())
          .startsWith("FEATURE_NOT_ENABLED");
      assertThat(new TextCall(internal, rpc, "").first())
          .containsAnyOf("UNAVAILABLE", "not_a_broker");
    }
  }

  @Test
  void aBrokerMustNameTheCallerOfAPublicMethod() {
    ManagedChannel internal = toInternalPort(cluster.certificates().broker(2));
    assertThat(new TextCall(internal, "GetTopic", "topic: 'a.t'").first())
        .startsWith("UNAUTHENTICATED");
    assertThat(
            new TextCall(
                    with(internal, "almadia-caller", ForwardedCallers.SYSTEM),
                    "GetTopic",
                    "topic: 'a.t'")
                .first())
        .startsWith("OK");
  }

  private static ManagedChannel toInternalPort(ChannelCredentials credentials) {
    return cluster.channelToPort(cluster.internalPort(1), credentials);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      value = {
        "Va | ListTopics | include_stats: true | a.t",
        "Va | ListPartitions | page_size: 100 | a.t",
        "Va | ListSchemas | page_size: 100 | a.t-value",
        "Va | ListSchemas | id: 1 | a.t-value",
        "Va | ListGroups | include_lag: true | a.g",
        "Va | GetGroup | group: 'a.g' include_lag: true | a.t",
        "Va | GetCommittedOffsets | group: 'a.g' page_size: 1 | a.t",
        "Oa | ResetOffsets | group: 'a.g' topics: '*' shift: 0 validate_only: true | a.t",
        "Oa | ResetOffsets | group: 'a.g' shift: 0 validate_only: true | a.t",
        "Oa | ResetOffsets | group: 'a.g' topics: 'c*' shift: 0 | matches no topic",
        "Oa | Fetch | topic: 'a.tt' | did_you_mean=a.t",
        "Oa | VerifyPartition | topic: 'a.tt' | did_you_mean=a.t",
        "Oa | DeleteTopic | topic: 'a.tt' | did_you_mean=a.t",
        "Oa | GetGroup | group: 'a.gg' | did_you_mean=a.g",
        "Ob | GetTopic | topic: 'b.t' | TOPIC_NOT_FOUND",
        "Ob | GetGroup | group: 'b.g' | GROUP_NOT_FOUND",
        "Ob | CommitOffsets | group: 'b.g' offsets {source {topic: 'b.t'}} | TOPIC_NOT_FOUND"
      })
  void responsesShowOnlyVisibleNames(String name, String rpc, String request, String shown) {
    assertThat(call(name, rpc, request))
        .contains(shown)
        .doesNotContain("next_page_token", ".groups")
        .doesNotContainPattern(name.endsWith("a") ? "\\bc\\.\\w" : "\\b[ac]\\.\\w");
  }

  @Test
  void aWatchShowsOnlyVisibleTopics() {
    TextCall watch = new TextCall(as("Va", 1), "WatchCluster", "recent_events: 1000");
    create("0.hidden");
    create("a.watched");
    assertThat(watch.until("a.watched")).contains("a.watched").doesNotContain("0.hidden", "c.t");
  }

  @Test
  void streamsEndWhenTheirRightIsRevokedOrTheirKeyDeleted() {
    create("s.t");
    createKey("Rs", "s.*");
    createKey("Ws", "s.*");
    List<TextCall> readers = new ArrayList<>();
    List<TextCall> writers = new ArrayList<>();
    for (int id : cluster.running()) {
      TextCall member =
          new TextCall(
              as("Rs", id),
              "Consume",
              "open {group: 's.g" + id + "' topics: 's.t' initial_position {earliest {}}}");
      member.send("credit {records: 100 bytes: 100000}");
      readers.addAll(
          List.of(
              member, new TextCall(as("Rs", id), "Subscribe", "topic: 's.t' start {earliest {}}")));
      writers.add(new TextCall(as("Ws", id), "ProduceStream", "open {topic: 's.t'}"));
    }
    readers.forEach(reader -> assertThat(reader.until("before")).contains("before"));
    writers.forEach(writer -> assertThat(writer.next()).contains("opened"));
    cluster
        .running()
        .forEach(id ->
            readers.add(
                new TextCall(
                    as("Rs", id),
                    "Fetch",
                    "topic: 's.t' position {offset: 1} max_wait_ms: 30000")));

    admin("RevokeRole", binding("Rs", "topic_patterns: 's.*'"));
    produce("s.t", "secret");
    admin("DeleteApiKey", "name: 'Ws'");
    writers.forEach(writer -> writer.send("batch {batch_id: 1 " + BATCH + "}"));

    readers.forEach(reader ->
        assertThat(reader.until("secret")).contains("ACCESS_DENIED").doesNotContain("secret"));
    writers.forEach(writer -> assertThat(writer.next()).startsWith("UNAUTHENTICATED"));
    assertThat(new TransactionCalls(cluster.channel(1)).read("s.t", 0))
        .containsExactly("before", "secret");
    assertThat(call("Aa", "GetGroup", "group: 's.g1'")).contains("GROUP_STATE_EMPTY");
  }

  @Test
  void aPatternFollowsTheRightsOfItsMember() {
    create("p.t");
    create("q.t");
    createKey("Rp", "p.*");
    TextCall member =
        new TextCall(
            as("Rp", 2),
            "Consume",
            "open {group: 'p.g' topic_glob: '*' initial_position {earliest {}}}");
    member.send("credit {records: 100 bytes: 100000}");
    assertThat(member.until("before")).contains("p.t");
    assertThat(call("Aa", "GetGroup", "group: 'p.g'")).containsOnlyOnce("source {");

    admin("GrantRole", binding("Rp", "topic_patterns: 'q.t'"));
    assertThat(member.until("before")).contains("q.t");

    admin("RevokeRole", binding("Rp", "topic_patterns: 'q.t'"));
    produce("q.t", "secret");
    assertThat(member.until("revoking")).contains("revoking").doesNotContain("secret");
    produce("p.t", "later");
    assertThat(member.until("later")).contains("later").doesNotContain("secret");
  }

  @Test
  void takingOverAMembersIdGivesNoneOfItsHiddenPartitions() {
    String open =
        "open {group: 'a.shared' member_id: 'm' topics: '%s' initial_position {earliest {}}}";
    assertThat(new TextCall(as("Aa", 1), "Consume", open.formatted("c.t")).until("assigned"))
        .contains("c.t");

    TextCall successor = new TextCall(as("Ra", 1), "Consume", open.formatted("a.t"));

    assertThat(successor.until("a.t")).contains("a.t").doesNotContain("c.t");
  }

  @Test
  void knowingATransactionsIdGivesNoRightOnIt() {
    TransactionCalls writer = new TransactionCalls(as("Wa", 1));
    ByteString handle = writer.begin();
    ByteString receipt = writer.stage(handle, "a.t", 0, "staged");
    String byId = "transaction_id: " + idOf(handle);
    String forged =
        "transaction: "
            + quoted(
                Handles.encode(Handles.decode(handle).value().toBuilder().clearSecret().build()));

    assertThat(call("Va", "ListTransactions", "")).contains("a.t");
    assertThat(call("Ob", "ListTransactions", "")).isEqualTo("OK: ");
    assertThat(call("Ob", "GetTransaction", byId)).startsWith("OK").doesNotContain("a.t");
    assertThat(call("Ob", "AbortTransaction", forged)).startsWith("INVALID_ARGUMENT");
    assertThat(call("Ob", "CommitTransaction", forged)).startsWith("INVALID_ARGUMENT");
    assertThat(
            call(
                "Ob",
                "CommitTransaction",
                "transaction: " + quoted(handle) + " receipts: " + quoted(receipt)))
        .startsWith("ACCESS_DENIED")
        .doesNotContain("a.t");
    for (String name : List.of("Va", "Ra", "Wa", "Pa", "Ob")) {
      assertThat(call(name, "AbortTransaction", byId)).startsWith("ACCESS_DENIED");
    }
    assertThat(writer.get(handle).getState()).isEqualTo(TransactionState.TRANSACTION_STATE_OPEN);
    assertThat(call("Oa", "AbortTransaction", byId)).startsWith("OK");
  }

  @Test
  void aMadeUpHandleGivesNoRightOnItsDecidingPartition() {
    TransactionCalls admin = new TransactionCalls(cluster.channel(1));
    long log =
        TransactionCalls.logOf(
            admin.begin(TransactionCalls.options().setOnly(TransactionCalls.first("c.t"))));
    ByteString madeUp =
        TransactionCalls.madeUp(
            log,
            System.currentTimeMillis() + 60_000,
            TransactionHandle.newBuilder().setTimeoutMs(60_000));
    String handle = quoted(madeUp);

    for (String method : List.of("AbortTransaction", "CommitTransaction", "GetTransaction")) {
      assertThat(call("Wa", method, "transaction: " + handle))
          .startsWith("ACCESS_DENIED")
          .doesNotContain("c.t");
    }
    assertThat(call("Wa", "BeginTransaction", "like: " + handle)).startsWith("ACCESS_DENIED");
    for (String form : List.of("batch {%s}", "bundle {batches {} batches {%s}}")) {
      TextCall stream = new TextCall(as("Wa", 1), "ProduceStream", "open {topic: 'a.t'}");
      stream.send(form.formatted("transaction: " + handle));
      assertThat(stream.until("ACCESS_DENIED")).contains("opened", "ACCESS_DENIED");
    }
    for (String method : List.of("AbortTransaction", "GetTransaction")) {
      assertThat(call("Wa", method, "transaction_id: " + idOf(madeUp))).startsWith("ACCESS_DENIED");
    }
  }

  @Test
  void anExactlyOnceMemberCannotCommitToAForeignTopic() {
    TransactionCalls admin = new TransactionCalls(cluster.channel(1));
    ByteString handle = admin.begin(TransactionCalls.options().setGroup("a.once"));
    TextCall member =
        new TextCall(
            as("Oa", 2),
            "Consume",
            "open {group: 'a.once' topics: 'a.t' delivery: DELIVERY_MODE_EXACTLY_ONCE}");

    member.send(
        "commit {commit_id: 1 transaction: %s receipts: %s}"
            .formatted(quoted(handle), quoted(admin.stage(handle, "c.t", 0, "staged"))));

    assertThat(member.until("committed {")).contains("opened", "ACCESS_DENIED");
    assertThat(admin.get(handle).getState()).isEqualTo(TransactionState.TRANSACTION_STATE_OPEN);
  }

  @Test
  void aChangeOfModeFailsNoLegitimateCall() {
    List<TextCall> writers =
        cluster.running().stream()
            .map(id -> new TextCall(as("Wa", id), "ProduceStream", "open {topic: 'a.t'}"))
            .toList();
    writers.forEach(TextCall::next);
    int batchId = 0;
    for (String mode : List.of("OBSERVE", "OFF", "OBSERVE", "ENFORCED")) {
      CompletableFuture<Void> changed =
          CompletableFuture.runAsync(
              () -> admin("SetSecurityMode", "despite_report: true mode: SECURITY_MODE_" + mode));
      do {
        for (TextCall writer : writers) {
          writer.send("batch {batch_id: " + ++batchId + " " + BATCH + "}");
          assertThat(writer.next()).startsWith("OK: ack");
        }
      } while (!changed.isDone());
      changed.join();
      for (Channel nobody : ANONYMOUS) {
        assertThat(new TextCall(nobody, "Fetch", "topic: 'c.t' position {earliest {}}").first())
            .startsWith(mode.equals("ENFORCED") ? "UNAUTHENTICATED" : "OK");
      }
    }
  }

  @Test
  void aDeadLetterTopicGivesNoWayToRecordsThatTheCallerMayNotRead() {
    admin("CreateQueueGroup", "group: 'a.foreign' topics: 'c.t'");

    assertThat(
            call("Oa", "UpdateQueueGroup", "group: 'a.foreign' config {dead_letter_topic: 'a.t'}"))
        .startsWith("ACCESS_DENIED")
        .doesNotContain("c.t");
    assertThat(call("Oa", "GetQueueGroup", "group: 'a.foreign'"))
        .startsWith("OK")
        .doesNotContain("c.t");
    admin("DeleteQueueGroup", "group: 'a.foreign'");
  }
}
