// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.monitor;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonParser;
import dev.almadia.broker.cluster.core.health.BrokerReading;
import dev.almadia.broker.cluster.core.health.HealthFacts;
import dev.almadia.broker.cluster.core.health.WarningRules;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.monitor.DoctorFacts.Probe;
import dev.almadia.cli.testing.ClassLiterals;
import dev.almadia.cli.testing.Cli;
import dev.almadia.cli.testing.FakeCluster;
import dev.almadia.cli.testing.FakeMembership;
import dev.almadia.codec.text.Explanations;
import dev.almadia.internal.v1.GetBrokerStatusResponse;
import dev.almadia.internal.v1.LoadReport;
import dev.almadia.v1.Balancing;
import dev.almadia.v1.Blocker;
import dev.almadia.v1.Broker;
import dev.almadia.v1.BrokerLoad;
import dev.almadia.v1.BrokerState;
import dev.almadia.v1.Finding;
import dev.almadia.v1.GetClusterHealthResponse;
import dev.almadia.v1.GetClusterResponse;
import dev.almadia.v1.GetServerInfoResponse;
import dev.almadia.v1.ListTransactionsResponse;
import dev.almadia.v1.Operation;
import dev.almadia.v1.OperationState;
import dev.almadia.v1.Severity;
import dev.almadia.v1.StagedRecords;
import dev.almadia.v1.TopicPartition;
import dev.almadia.v1.TransactionInfo;
import dev.almadia.v1.TransactionState;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The broker's warning rules and the doctor's own checks together; formats and exit codes. */
class DoctorCommandTest {
  private static final long BEGIN_MS = 1_764_000_000_000L;

  private final Map<Integer, Broker> brokers = new TreeMap<>();
  private final Map<Integer, Probe> probes = new TreeMap<>();
  private final List<Finding> findings = new ArrayList<>();
  private final NavigableMap<Integer, BrokerReading> readings = new TreeMap<>();
  private Balancing balancing = Balancing.newBuilder().setLeaderBalancing(true).build();
  private List<Operation> running = List.of();
  private Optional<HealthFacts.Unfinished> transactions = Optional.empty();
  private FakeCluster cluster;
  private Cli cli;

  @BeforeEach
  void start() throws Exception {
    for (int id = 1; id <= 3; id++) {
      put(FakeMembership.broker(id));
    }
    cluster = new FakeCluster();
    cli = new Cli(cluster);
    cluster.membership.allChecks = this::judged;
    // One broker, which answers at the address that it advertises.
    cluster.membership.brokers.clear();
    cluster.membership.brokers.put(
        1, FakeMembership.broker(1).setEndpoint(cluster.address()).build());
    cluster.membership.info = cluster.membership.info.toBuilder().setClusterId("c-1").build();
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  private void put(Broker.Builder broker) {
    brokers.put(broker.getBrokerId(), broker.build());
    probe(broker.getBrokerId(), 0);
  }

  /** A broker that answers, sees all as they are, and whose clock is ahead of ours. */
  private void probe(int id, long aheadMs) {
    probes.put(id, new Probe(brokers.get(id), info(id), List.of(), ""));
    readings.put(id, new BrokerReading(GetBrokerStatusResponse.getDefaultInstance(), aheadMs, 5));
  }

  private static GetServerInfoResponse info(int id) {
    return GetServerInfoResponse.newBuilder()
        .setBrokerId(id)
        .setClusterId("c-1")
        .setTimeMs(1_764_000_000_000L)
        .build();
  }

  private void silent(int id) {
    probes.put(id, new Probe(brokers.get(id), null, List.of(), "no broker answers"));
  }

  private DoctorReport examine() {
    GetClusterHealthResponse health =
        GetClusterHealthResponse.newBuilder().addAllFindings(findings).build();
    return new DoctorChecks(
            new DoctorFacts(described(), judged(health), new ArrayList<>(probes.values())))
        .run();
  }

  private GetClusterResponse described() {
    return GetClusterResponse.newBuilder()
        .setClusterId("c-1")
        .setMetadataLeaderBrokerId(1)
        .addAllBrokers(brokers.values())
        .setPartitions(6)
        .build();
  }

  private GetClusterHealthResponse judged(GetClusterHealthResponse health) {
    return WarningRules.apply(
        new HealthFacts(described(), health, readings, balancing, running, transactions));
  }

  private List<String> found() {
    return examine().findings().stream().map(f -> f.getCode() + " " + f.getResource()).toList();
  }

  @Test
  void aClusterInGoodOrderPassesEveryCheck() {
    assertThat(examine().text(80))
        .isEqualTo(
            """
            CHECK       STATE  NOTE
            brokers     ok     3 of 3 answer this machine
            links       ok     all responding brokers reach each other
            versions    ok     all run 1.0
            clocks      ok     within 0 ms
            disks       ok     each has more than a tenth free
            zones       ok     3 zones: {z1=1, z2=1, z3=1}
            metadata    ok     led by broker 1, 3 voters
            partitions  ok     6 partitions
            leaders     ok     each partition is led by its preferred leader
            operations  ok     none are running
            settings    ok     as reported by the brokers
            """);
  }

  @Test
  void aBrokerThatOnlyThisMachineCannotReachIsToldFromOneThatIsDown() {
    silent(2);
    assertThat(found()).containsExactly("BROKER_UNREACHABLE_FROM_HERE brokers/2");
    findings.add(FakeMembership.finding("BROKER_UNREACHABLE", "brokers/2"));
    assertThat(found())
        .containsExactlyInAnyOrder("BROKER_UNREACHABLE brokers/2", "METADATA_VOTER_DOWN brokers/2");
  }

  @Test
  void anotherBrokerOrClusterAtAnAddressIsFound() {
    probes.put(2, new Probe(brokers.get(2), info(3), List.of(), ""));
    probes.put(
        3,
        new Probe(brokers.get(3), info(3).toBuilder().setClusterId("c-2").build(), List.of(), ""));
    assertThat(found())
        .containsExactly("WRONG_BROKER_AT_ADDRESS brokers/2", "WRONG_BROKER_AT_ADDRESS brokers/3");
  }

  @Test
  void aWayThatIsCutBetweenTwoBrokersThatRunIsFound() {
    Broker unseen = brokers.get(3).toBuilder().setReachable(false).build();
    probes.put(1, new Probe(brokers.get(1), info(1), List.of(unseen), ""));
    assertThat(found()).containsExactly("BROKER_LINK_DOWN brokers/1");
    silent(3);
    assertThat(found()).doesNotContain("BROKER_LINK_DOWN brokers/1");
  }

  @Test
  void versionsZonesAndDisksThatDifferAreFound() {
    put(FakeMembership.broker(2).setVersion("1.1"));
    assertThat(found()).containsExactly("BROKER_VERSION_DIFFERS brokers");
    put(FakeMembership.broker(2).setZone(""));
    assertThat(found()).containsExactly("ZONES_UNEVEN brokers");
    put(FakeMembership.broker(2).setFreeBytes(9L << 30));
    assertThat(found()).containsExactly("DISK_NEARLY_FULL brokers/2");
    brokers.replaceAll((id, broker) -> broker.toBuilder().setZone("").build());
    brokers.replaceAll((id, broker) -> broker.toBuilder().setDiskBytes(0).build());
    assertThat(found()).as("no zones at all, and disks that nobody tells of").isEmpty();
  }

  @Test
  void zonesOfVeryDifferentSizeAreFound() {
    put(FakeMembership.broker(2).setZone("z1"));
    assertThat(found()).as("2 and 1").isEmpty();
    put(FakeMembership.broker(4).setZone("z1"));
    assertThat(found()).containsExactly("ZONES_UNEVEN brokers");
  }

  @Test
  void aClockIsFoundOnlyBeyondWhatTheMeasurementCannotTell() {
    probe(2, 505);
    assertThat(found()).isEmpty();
    probe(2, 506);
    assertThat(found()).containsExactly("CLOCK_DIFFERS brokers/2");
    assertThat(examine().findings().get(0).getMessage())
        .isEqualTo("the clock of broker 2 is 506 ms ahead of the others");
    for (int id = 1; id <= 3; id++) {
      probe(id, 100_000);
    }
    assertThat(found()).as("only ours is wrong").isEmpty();
  }

  @Test
  void tooFewVotersAndForgottenDrainsAreFound() {
    put(FakeMembership.broker(2).setMetadataVoter(false));
    assertThat(found()).containsExactly("METADATA_VOTERS_FEW metadata");
    put(FakeMembership.broker(2).setState(BrokerState.BROKER_STATE_DRAINING));
    assertThat(found()).containsExactly("BROKER_DRAINING brokers/2");
    put(
        FakeMembership.broker(2)
            .setMetadataVoter(false)
            .setState(BrokerState.BROKER_STATE_DECOMMISSIONING));
    assertThat(found()).as("who leaves need not vote").isEmpty();
  }

  @Test
  void leadersThatAreElsewhereAndUnevenLoadAreFound() {
    balancing =
        Balancing.newBuilder()
            .setMisplacedLeaders(2)
            .addBrokers(BrokerLoad.newBuilder().setBrokerId(1).setReplicas(20))
            .addBrokers(BrokerLoad.newBuilder().setBrokerId(2).setReplicas(15))
            .build();
    assertThat(found())
        .containsExactly(
            "LEADER_MISPLACED partitions", "BALANCING_PAUSED cluster", "LOAD_UNEVEN brokers");
    put(FakeMembership.broker(2).setState(BrokerState.BROKER_STATE_DECOMMISSIONING));
    assertThat(found()).doesNotContain("LOAD_UNEVEN brokers");
  }

  @Test
  void anOperationIsBlockedOnlyByWhatDoesNotPass() {
    Operation.Builder operation =
        Operation.newBuilder()
            .setName("operations/7")
            .setKind("decommission")
            .setResource("brokers/2")
            .setState(OperationState.OPERATION_STATE_RUNNING)
            .addBlockers(Blocker.newBuilder().setCode("LEARNER_BEHIND").setResource("a"));
    running = List.of(operation.build());
    assertThat(found()).isEmpty();
    operation.addBlockers(
        Blocker.newBuilder()
            .setCode("NOT_ENOUGH_BROKERS")
            .setResource("topics/orders/partitions/1")
            .setMessage("no other broker"));
    running = List.of(operation.build());
    assertThat(found()).containsExactly("OPERATION_BLOCKED operations/7");
    assertThat(examine().findings().get(0).getMessage())
        .isEqualTo(
            "decommission brokers/2 waits: NOT_ENOUGH_BROKERS topics/orders/partitions/1: no other"
                + " broker");
  }

  @Test
  void whatTheBrokersFindIsPartOfTheReportAndTheWorstComesFirst() {
    findings.add(
        FakeMembership.finding("UNDER_REPLICATED", "topics/orders/partitions/1").toBuilder()
            .setSeverity(Severity.SEVERITY_WARNING)
            .build());
    findings.add(FakeMembership.finding("NO_LEADER", "topics/orders/partitions/2"));
    findings.add(FakeMembership.finding("SOME_NEW_CODE", "brokers/1"));
    DoctorReport report = examine();
    assertThat(report.findings())
        .extracting(Finding::getCode)
        .containsExactly("NO_LEADER", "SOME_NEW_CODE", "UNDER_REPLICATED");
    assertThat(report.checks())
        .contains(
            new DoctorReport.Check("partitions", "critical", "2 findings"),
            new DoctorReport.Check("settings", "critical", "1 finding"));
  }

  @Test
  void everyCodeIsExplained() throws Exception {
    for (String type :
        List.of(
            "cli/monitor/DoctorChecks",
            "cli/monitor/DoctorCommand",
            "broker/cluster/core/health/WarningRules",
            "broker/cluster/core/health/TransactionRules",
            "broker/cluster/core/health/AdvisoryRules")) {
      List<String> codes =
          ClassLiterals.textsOf("/dev/almadia/" + type + ".class").stream()
              .filter(text -> text.matches("[A-Z]+(_[A-Z]+)+"))
              .toList();
      assertThat(codes).isNotEmpty();
      assertThat(codes)
          .allSatisfy(code -> assertThat(Explanations.find(code)).as(code).isPresent());
    }
  }

  @Test
  void theExitCodeSaysWhetherAnythingWasFound() {
    assertThat(cli.run("doctor").succeeds().err()).isEmpty();
    balancing = Balancing.getDefaultInstance();
    Cli.Run sick = cli.run("doctor");
    assertThat(sick.exitCode()).isEqualTo(ExitCode.UNHEALTHY);
    assertThat(sick.out()).contains("warning   BALANCING_PAUSED  cluster");
    assertThat(sick.err())
        .isEqualTo(
            "almadia: leadership is not moved back to the preferred leaders; see:"
                + " almadia explain BALANCING_PAUSED\n");
    cli.run("doctor --fail-on critical").succeeds();
    cli.run("doctor --format json -o json").refuses(ExitCode.USAGE, "exclude each other");
  }

  @Test
  void jsonHasChecksAndFindings() {
    cluster.membership.findings.add(
        FakeMembership.finding("NO_LEADER", "topics/orders/partitions/2"));
    for (String form : List.of("-o json", "--format json")) {
      var tree = JsonParser.parseString(cli.run("doctor " + form).out()).getAsJsonObject();
      assertThat(tree.get("healthy").getAsBoolean()).isFalse();
      assertThat(tree.getAsJsonArray("checks")).hasSize(11);
      var finding = tree.getAsJsonArray("findings").get(0).getAsJsonObject();
      assertThat(finding.get("severity").getAsString()).isEqualTo("SEVERITY_CRITICAL");
    }
  }

  @Test
  void nagiosGetsOneLineAndItsOwnExitCodes() {
    Cli.Run well = cli.run("doctor --format nagios");
    assertThat(well.exitCode()).isZero();
    assertThat(well.out())
        .isEqualTo(
            "ALMADIA OK - 11 checks, nothing found | brokers=1 partitions=6 findings=0"
                + " critical=0\n");
    balancing = Balancing.getDefaultInstance();
    assertThat(cli.run("doctor --format nagios").exitCode()).isEqualTo(1);
    cluster.membership.findings.add(
        FakeMembership.finding("NO_LEADER", "topics/orders/partitions/2").toBuilder()
            .setMessage("a|b")
            .build());
    Cli.Run sick = cli.run("doctor --format nagios");
    assertThat(sick.exitCode()).isEqualTo(2);
    assertThat(sick.out())
        .isEqualTo(
            "ALMADIA CRITICAL - NO_LEADER topics/orders/partitions/2: a/b (and 1 more) |"
                + " brokers=1 partitions=6 findings=2 critical=1\n");
  }

  @Test
  void aClusterOfWhichNobodyAnswersIsAFindingToo() throws Exception {
    cluster.stop();
    Cli.Run sick = cli.run("doctor --timeout 300ms");
    assertThat(sick.exitCode()).isEqualTo(ExitCode.UNHEALTHY);
    assertThat(sick.out()).contains("NO_BROKER_ANSWERS").contains(cluster.address());
    assertThat(cli.run("doctor --timeout 300ms --format nagios").exitCode()).isEqualTo(2);
  }

  /** Lists one transaction in orders/3, whose timeout is 600 s. */
  private void transaction(TransactionState state, long ageSeconds) {
    TopicPartition partition =
        TopicPartition.newBuilder().setTopic("orders").setPartition(3).build();
    TransactionInfo.Builder one =
        TransactionInfo.newBuilder()
            .setTransactionId("t")
            .setState(state)
            .setBeginTimeMs(BEGIN_MS)
            .setDeadlineMs(BEGIN_MS + 600_000)
            .addStaged(StagedRecords.newBuilder().setSource(partition).setRecords(2));
    if (state == TransactionState.TRANSACTION_STATE_COMMITTED) {
      one.addPending(partition);
    }
    transactions =
        Optional.of(
            new HealthFacts.Unfinished(
                Optional.of(ListTransactionsResponse.newBuilder().addTransactions(one).build()),
                BEGIN_MS + ageSeconds * 1_000));
  }

  @Test
  void reportsATransactionThatIsOpenForLong() {
    transaction(TransactionState.TRANSACTION_STATE_OPEN, 300);
    assertThat(found()).isEmpty();
    transaction(TransactionState.TRANSACTION_STATE_OPEN, 301);
    assertThat(found()).containsExactly("TRANSACTION_LONG_RUNNING transactions/t");
    assertThat(examine().findings().get(0).getMessage())
        .endsWith("open for 5 m 1 s and holds 2 staged records in 1 partition");
  }

  @Test
  void reportsRecordsThatAreStagedLongPastTheirDeadline() {
    transaction(TransactionState.TRANSACTION_STATE_EXPIRED, 630);
    assertThat(found()).isEmpty();
    transaction(TransactionState.TRANSACTION_STATE_UNSPECIFIED, 631);
    assertThat(found()).containsExactly("TRANSACTION_OVERDUE transactions/t");
  }

  @Test
  void reportsAPendingCommitOnlyIfItIsOldOrItsPartitionHasNoLeader() {
    transaction(TransactionState.TRANSACTION_STATE_COMMITTED, 631);
    assertThat(found()).containsExactly("TRANSACTION_PENDING transactions/t");
    transaction(TransactionState.TRANSACTION_STATE_COMMITTED, 1);
    assertThat(found()).isEmpty();
    findings.add(FakeMembership.finding("NO_LEADER", "topics/orders/partitions/3"));
    assertThat(found()).contains("TRANSACTION_PENDING transactions/t");
  }

  @Test
  void skipsTransactionsThatTheClusterCannotList() {
    transactions = Optional.of(new HealthFacts.Unfinished(Optional.empty(), BEGIN_MS));
    assertThat(cli.run("doctor").succeeds().out()).contains("transactions  skipped");
  }

  @Test
  void reportsALinkOnceThatBrokerAndProbeBothFindBroken() {
    GetBrokerStatusResponse status =
        GetBrokerStatusResponse.newBuilder()
            .setLoad(LoadReport.newBuilder().addUnreachableBrokerIds(3))
            .build();
    readings.put(1, new BrokerReading(status, 0, 0));
    assertThat(found()).containsExactly("BROKER_LINK_DOWN brokers/1");
    Broker unseen = brokers.get(3).toBuilder().setReachable(false).build();
    probes.put(1, new Probe(brokers.get(1), info(1), List.of(unseen), ""));
    assertThat(found()).containsExactly("BROKER_LINK_DOWN brokers/1");
  }

  @Test
  void showsAdvisoriesWithoutFailing() {
    cluster.membership.allChecks =
        health ->
            judged(health).toBuilder()
                .addAdvisories(FakeMembership.finding("GROUP_LAGGING", "groups/billing"))
                .build();
    assertThat(cli.run("doctor").succeeds().out())
        .contains("Advisories", "GROUP_LAGGING  groups/billing");
    assertThat(cli.run("doctor -o jsonl").succeeds().out())
        .contains("\"healthy\":true", "GROUP_LAGGING");
    assertThat(cli.run("doctor --format nagios").succeeds().out()).startsWith("ALMADIA OK");
  }
}
