// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.server.gate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors;
import com.google.protobuf.Message;
import dev.almadia.broker.metadata.core.access.Roles;
import dev.almadia.broker.transport.grpc.DataMethods;
import dev.almadia.internal.v1.OpaqueProduceAtomicRequest;
import dev.almadia.v1.AccessRole;
import dev.almadia.v1.AtomicPart;
import dev.almadia.v1.CommitOffsetsRequest;
import dev.almadia.v1.Permission;
import dev.almadia.v1.ProduceAtomicRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AccessRulesTest {
  private static final Path PAGE = Path.of("../docs/api.md");
  private static final String TABLE_START = "| RPC | needs | roles |\n|---|---|---|\n";

  @Test
  void everyRpcHasARuleThatCoversItsNames() {
    assertThat(Protos.publicRpcs()).hasSizeGreaterThan(70).allSatisfy(AccessRules::of);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "'' | has no access rule;",
        "GROUP_USE on group | no access rule for its field offsets.source.topic",
        "CLUSTER_DESCRIBE | no access rule for its field group",
        "GROUP_USE on group if set | a request that names nothing",
        "GROUP_USE on grup | there is no field grup",
        "GROUP_USE on offsets | offsets is a message",
        "GROUP_JOIN on group | invalid access rule",
        "everybody | invalid access rule"
      })
  void anIncompleteRuleIsRefused(String line, String problem) {
    Descriptors.MethodDescriptor commit =
        CommitOffsetsRequest.getDescriptor()
            .getFile()
            .getServices()
            .get(0)
            .findMethodByName("CommitOffsets");
    assertThatThrownBy(() -> AccessRule.parse(commit, line.lines().toList()))
        .hasMessageContainingAll("GroupService.CommitOffsets", problem);
  }

  @Test
  void aNameThatIsSentTwiceIsReadAsTheServiceReadsIt() {
    ByteString part =
        AtomicPart.newBuilder()
            .setTopic("mine")
            .build()
            .toByteString()
            .concat(AtomicPart.newBuilder().setTopic("theirs").build().toByteString());
    Message request =
        OpaqueProduceAtomicRequest.newBuilder()
            .addParts(part)
            .addParts(part.substring(0, 9))
            .build();

    assertThat(FieldPath.of(ProduceAtomicRequest.getDescriptor(), "parts.topic").valuesIn(request))
        .containsExactly(DataMethods.PRODUCE.parseRequest(part.newInput()).getTopic(), "");
  }

  /** SYSTEM passes every check. A new user must not act on a client's request with it. */
  @Test
  @Tag("integration")
  void onlyTheBrokersOwnWorkRunsAsSystem() throws IOException {
    Pattern use =
        Pattern.compile(
            "(Caller|ForwardedCallers)\\.SYSTEM\\b(?!}|\\.principal\\(\\))|(?<!= Caller\\.)Kind\\.SYSTEM");
    assertThat(classesWith(use))
        .containsExactlyInAnyOrder(
            "DeadLetters",
            "LetterStore",
            "QueueAdmin",
            "QueueRights",
            "QueueServices",
            "Caller",
            "ForwardedCallers",
            "HealthQueries",
            "KafkaTransactionCalls",
            "LeaderEndOffsets",
            "LevelFloor",
            "TransactionSweeper");
  }

  /** A handler refuses with AccessControl.check, or the audit log and observe mode miss it. */
  @Test
  @Tag("integration")
  void onlyTheListedClassesDecideWithoutAnAudit() throws IOException {
    assertThat(
            classesWith(
                Pattern.compile(
                    "AccessRefusals\\.(?!nameOf)|\\(\\s*(ErrorReason\\.)?ERROR_REASON_ACCESS_DENIED,|[aA]ccess(\\(\\))?\\s*(\\.|::)(refusal|verify|holds)")))
        .as("classes whose refusals reach AccessControl.enforce or auditRefusal")
        .containsExactlyInAnyOrder(
            "AccessControl",
            "AccessGate",
            "AccessRefusals",
            "Administrators",
            "BrokerSession",
            "HttpSecurity",
            "LoginRoutes",
            "Permit",
            "RuleCheck",
            "TransactionAccess");
    assertThat(classesWith(Pattern.compile("[aA]ccess(\\(\\))?\\s*(\\.|::)allows")))
        .as("classes that filter or explain")
        .containsExactlyInAnyOrder(
            "AccessExplainer",
            "Administrators",
            "BrokerSession",
            "MirrorVerifier",
            "QueueRights",
            "RegistryCalls",
            "SessionContext",
            "SubjectRights",
            "Subscription",
            "TopicDecoders",
            "Visibility");
  }

  private static List<String> classesWith(Pattern use) throws IOException {
    List<String> users = new ArrayList<>();
    for (Path module : List.of(Path.of("src/main/java"), Path.of("../kafka/src/main/java"))) {
      try (Stream<Path> files = Files.exists(module) ? Files.walk(module) : Stream.of()) {
        for (Path file : files.filter(Files::isRegularFile).toList()) {
          if (use.matcher(Files.readString(file)).find()) {
            users.add(file.getFileName().toString().replace(".java", ""));
          }
        }
      }
    }
    return users;
  }

  @Test
  void theReferencePageShowsTheRules() throws IOException {
    String page = Files.readString(PAGE);
    String wanted = page.substring(0, page.indexOf(TABLE_START)) + TABLE_START + rows();
    if (Boolean.getBoolean("almadia.reference.write")) {
      Files.writeString(PAGE, wanted);
    }
    assertThat(Files.readString(PAGE)).as("run tools/write-reference").isEqualTo(wanted);
  }

  /** RPCs with the same rule share a row. */
  private static String rows() {
    Map<String, List<String>> rpcs = new LinkedHashMap<>();
    for (Descriptors.MethodDescriptor rpc : Protos.publicRpcs()) {
      rpcs.computeIfAbsent(cellsOf(AccessRules.of(rpc)), unused -> new ArrayList<>())
          .add(rpc.getName());
    }
    return rpcs.entrySet().stream()
        .map(row -> "| %s | %s |\n".formatted(String.join(", ", row.getValue()), row.getKey()))
        .collect(Collectors.joining());
  }

  private static String cellsOf(AccessRule rule) {
    String needs =
        rule.clauses().stream()
            .filter(clause -> clause.kind() != AccessRule.Kind.FREE)
            .map(clause ->
                clause.field().text().isEmpty()
                    ? clause.text()
                    : clause
                        .text()
                        .replace(" " + clause.field().text(), " `" + clause.field().text() + "`"))
            .collect(Collectors.joining("; "));
    List<String> roles =
        Roles.having(Permission.PERMISSION_TOPIC_DESCRIBE).stream()
            .filter(
                role -> rule.clauses().stream().allMatch(clause -> passesSimplest(role, clause)))
            .map(Roles::labelOf)
            .toList();
    return needs
        + " | "
        + (needs.equals("any principal") ? "none needed" : String.join(", ", roles));
  }

  /** Whether the role passes for a request without optional names and with empty lists. */
  private static boolean passesSimplest(AccessRole role, AccessRule.Clause clause) {
    boolean applies =
        EnumSet.of(AccessRule.Kind.ALWAYS, AccessRule.Kind.IF_NOTHING_NAMED, AccessRule.Kind.NAME)
                .contains(clause.kind())
            && clause.field().steps().stream().noneMatch(Descriptors.FieldDescriptor::isRepeated);
    return !applies || clause.needs().stream().anyMatch(need -> Roles.includes(role, need));
  }
}
