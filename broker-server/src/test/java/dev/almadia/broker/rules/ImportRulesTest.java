// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.rules;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Iterables;
import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.lang.ArchRule;
import dev.almadia.broker.partition.core.producer.PartitionMachine;
import dev.almadia.broker.routing.LeaderDuties;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.raft.shard.RaftGroups;
import dev.almadia.raft.store.LogStore;
import io.grpc.Context;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Who may import whom. Packages named core decide and see nothing of the world; rooms and modules
 * use only those before them.
 */
@Tag("integration")
class ImportRulesTest {
  private static final String CORE = "dev.almadia.broker..core..";
  private static final Path SOURCES = Path.of("src", "main", "java", "dev", "almadia", "broker");
  private static final String PARTITION_LOG = "dev.almadia.broker.partition.log";

  /** The rooms of the broker. Each may use the ones before it. */
  private static final List<String> ROOMS =
      List.of(
          "core",
          "metadata",
          "config",
          "loopback",
          "metrics",
          "security",
          "transport",
          "routing",
          "partition",
          "cluster",
          "coordinator",
          "queue",
          "schema",
          "mirror",
          "backup",
          "server",
          "testkit");

  private static final JavaClasses MAIN =
      new ClassFileImporter()
          .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
          .importPackages("dev.almadia.broker", "dev.almadia.raft", "dev.almadia.storage");

  @Test
  void coreSeesNoTransportNoStoreAndNoWorld() {
    seesNoWorld(CORE).check(MAIN);
  }

  @Test
  void coreReadsNoClockAndDrawsNoNumber() {
    readsNoClock(CORE).check(MAIN);
  }

  @Test
  void coreUsesCoreOnly() {
    noClasses()
        .that()
        .resideInAPackage(CORE)
        .should()
        .dependOnClassesThat(
            DescribedPredicate.describe(
                "packages of the broker outside core",
                type ->
                    type.getPackageName().startsWith("dev.almadia.broker.")
                        && !List.of(type.getPackageName().split("\\.")).contains("core")))
        .check(MAIN);
  }

  @Test
  void roomsUseOnlyTheRoomsBeforeThem() {
    for (int room = 0; room < ROOMS.size() - 1; room++) {
      noClasses()
          .that()
          .resideInAPackage("dev.almadia.broker." + ROOMS.get(room) + "..")
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage(
              ROOMS.subList(room + 1, ROOMS.size()).stream()
                  .map(later -> "dev.almadia.broker." + later + "..")
                  .toArray(String[]::new))
          .check(MAIN);
    }
  }

  @Test
  void queuesSchemasAndMirrorsDoNotImportEachOther() {
    List<String> features = List.of("queue", "schema", "mirror");
    for (String feature : features) {
      noClasses()
          .that()
          .resideInAPackage("dev.almadia.broker." + feature + "..")
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage(
              features.stream()
                  .filter(other -> !other.equals(feature))
                  .map(other -> "dev.almadia.broker." + other + "..")
                  .toArray(String[]::new))
          .check(MAIN);
    }
  }

  /** Read from the sources, because a synchronized block is no modifier of a method. */
  @Test
  void coreTakesNoLockExceptInFourClassesThatSeveralThreadsRead() throws IOException {
    Pattern lock = Pattern.compile("(?m)^[^*/\\n]*\\bsynchronized\\b");
    List<String> locking = new ArrayList<>();
    try (Stream<Path> files = Files.walk(SOURCES)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        if (Iterables.contains(file, Path.of("core"))
            && lock.matcher(Files.readString(file)).find()) {
          locking.add(file.getFileName().toString());
        }
      }
    }
    assertThat(locking)
        .containsExactlyInAnyOrder(
            "AbortedRanges.java",
            "KafkaTransactionTable.java",
            "ParsedSchemas.java",
            "LiveSubjects.java");
  }

  @Test
  void periodicWorkRunsInALoop() {
    noClasses()
        .that()
        .resideInAPackage("dev.almadia.broker..")
        .and()
        .resideOutsideOfPackage("dev.almadia.broker.transport..")
        .should()
        .accessTargetWhere(
            DescribedPredicate.describe(
                "a task is repeated",
                access -> access.getName().matches("schedule(WithFixedDelay|AtFixedRate)")))
        .check(MAIN);
  }

  @Test
  void onlyThePartitionPackageTouchesTheStateOfAPartition() {
    noClasses()
        .that()
        .resideOutsideOfPackages(PARTITION_LOG, "..partition.core..")
        .should()
        .dependOnClassesThat()
        .belongToAnyOf(PartitionMachine.class)
        .check(MAIN);
  }

  @Test
  void onlyThePartitionPackageReadsALog() {
    Set<String> reads =
        Set.of("read", "header", "indexOfOffset", "indexOfTimestamp", "digest", "logBytes");
    noClasses()
        .that()
        .resideInAPackage("dev.almadia.broker..")
        .and()
        .resideOutsideOfPackage(PARTITION_LOG)
        .should()
        .accessTargetWhere(
            DescribedPredicate.describe(
                "it reads entries",
                access ->
                    (access.getTargetOwner().isAssignableTo(LogStore.class)
                            && reads.contains(access.getName()))
                        || (access.getTargetOwner().isAssignableTo(RaftGroups.class)
                            && access.getName().equals("cached"))))
        .check(MAIN);
  }

  @Test
  void onlyLeaderDutiesSweepsTheReplicas() {
    String sweep = "dev.almadia.broker.routing.ReplicaSweep";
    assertThat(MAIN.get(sweep).getConstructorCallsToSelf())
        .extracting(call -> call.getOriginOwner().getName())
        .containsExactly(LeaderDuties.class.getName());
  }

  /** {@link GroupView#leads} is the one test for a leader that may serve. */
  @Test
  void noClassOfTheBrokerSpellsOutTheTestForAConfirmedLeader() {
    noClasses()
        .that()
        .resideInAPackage("dev.almadia.broker..")
        .should()
        .accessTargetWhere(
            DescribedPredicate.describe(
                "it asks whether a view is confirmed",
                access ->
                    access.getTargetOwner().isEquivalentTo(GroupView.class)
                        && access.getName().equals("confirmed")))
        .check(MAIN);
  }

  @Test
  void eachPackageIsInARoom() {
    assertThat(
            MAIN.stream()
                .map(JavaClass::getPackageName)
                .filter(name -> name.startsWith("dev.almadia.broker."))
                .map(name -> name.split("\\.")[3]))
        .isSubsetOf(ROOMS);
  }

  /**
   * What requests are checked by may become stricter at any time, what applying does may not. Read
   * from the sources, because constants leave no trace in classes.
   */
  @Test
  void whatAppliesEntriesUsesNoRuleThatMayChange() throws IOException {

    try (Stream<Path> files = Files.walk(SOURCES)) {
      for (Path file : files.filter(ImportRulesTest::isApplying).toList()) {
        assertThat(Files.readAllLines(file))
            .as(file.toString())
            .noneMatch(
                line -> line.matches("import dev.almadia.broker.(metadata.core.topics|cluster).*"));
      }
    }
  }

  private static boolean isApplying(Path file) {
    String name = file.getFileName().toString();
    return (file.getParent().endsWith(Path.of("metadata", "core")) && name.endsWith(".java"))
        || file.getParent().endsWith("frozen")
        || Set.of(
                "CoordinatorMachine.java",
                "ConsumerGroupTable.java",
                "KafkaChange.java",
                "ConsumerGroup.java")
            .contains(name)
        || Set.of("GroupOffsets.java", "NativeProtocol.java", "ClassicProtocol.java").contains(name)
        || Set.of(
                "TransactionTable.java",
                "Outcomes.java",
                "StagedTable.java",
                "QueueTable.java",
                "QueueState.java")
            .contains(name)
        || Set.of("PartitionMachine.java", "ProducerTable.java", "RecordIdIndex.java")
            .contains(name);
  }

  /** The exceptions derive from the root, or once from the context of one request. */
  @Test
  void childrenOfContextsThatLiveLongComeFromChildContexts() {
    noClasses()
        .that()
        .haveNameNotMatching(
            ".*\\.(ChildContexts|Exchange|HttpCall|FetchHandler|HealthQueries|LeaderEndOffsets)")
        .should()
        .callMethodWhere(
            DescribedPredicate.describe(
                "a cancellable context is derived",
                call ->
                    call.getTargetOwner().isAssignableTo(Context.class)
                        && call.getName().matches("with(Cancellation|Deadline.*)")))
        .check(MAIN);
  }

  @Test
  void storageKnowsNoTransportAndNoBroker() {
    noClasses()
        .that()
        .resideInAPackage("dev.almadia.storage..")
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage(
            "io.grpc..",
            "io.netty..",
            "com.google.protobuf..",
            "dev.almadia.broker..",
            "dev.almadia.v1..")
        .check(MAIN);
  }

  @Test
  void raftKnowsNeitherStorageNorTransport() {
    noClasses()
        .that()
        .resideInAPackage("dev.almadia.raft..")
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage(
            "io.grpc..",
            "org.rocksdb..",
            "com.google..",
            "dev.almadia.storage..",
            "dev.almadia.broker..")
        .check(MAIN);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"status", "rocks", "file", "path", "socket", "thread", "atomic", "logger"})
  void theRuleAboutTheWorldNamesEachOffender(String method) {
    assertThat(offenders(seesNoWorld("dev.almadia.broker.rules.."))).anyMatch(inSample(method));
  }

  @ParameterizedTest
  @ValueSource(strings = {"nanos", "millis", "now", "mathChance", "chance", "uuid"})
  void theRuleAboutClocksNamesEachOffender(String method) {
    assertThat(offenders(readsNoClock("dev.almadia.broker.rules.."))).anyMatch(inSample(method));
  }

  private static ArchRule seesNoWorld(String packages) {
    return noClasses()
        .that()
        .resideInAPackage(packages)
        .should()
        .dependOnClassesThat(
            DescribedPredicate.describe("the world outside", ImportRulesTest::isOfTheWorld))
        .allowEmptyShould(true);
  }

  private static boolean isOfTheWorld(JavaClass type) {
    String name = type.getBaseComponentType().getName();
    return Stream.of(
                "io.grpc.",
                "io.netty.",
                "org.rocksdb.",
                "io.micrometer.",
                "org.slf4j.",
                "java.io.",
                "java.net.",
                "java.nio.file.",
                "java.nio.channels.",
                "java.util.concurrent.",
                "java.lang.Thread",
                "java.lang.Process",
                "java.lang.Runtime")
            .anyMatch(name::startsWith)
        && !HARMLESS.contains(name);
  }

  /**
   * Named like the forbidden ones, and harmless: a unit, exceptions of the language, a marker,
   * bytes in memory.
   */
  private static final Set<String> HARMLESS =
      Set.of(
          "java.util.concurrent.TimeUnit",
          "java.lang.RuntimeException",
          "java.io.Serializable",
          "java.io.StringReader",
          "java.io.ByteArrayOutputStream");

  private static ArchRule readsNoClock(String packages) {
    return noClasses()
        .that()
        .resideInAPackage(packages)
        .should()
        .accessTargetWhere(
            DescribedPredicate.describe(
                "it reads a clock or draws a number", ImportRulesTest::isOfChance))
        .allowEmptyShould(true);
  }

  private static boolean isOfChance(JavaAccess<?> access) {
    String owner = access.getTargetOwner().getName();
    String member = access.getTarget().getName();
    return switch (owner) {
      case "java.lang.System" -> !Set.of("arraycopy", "identityHashCode").contains(member);
      case "java.lang.Math", "java.lang.StrictMath" -> member.equals("random");
      case "java.util.UUID" -> member.equals("randomUUID");
      case "java.util.Random", "java.util.SplittableRandom", "java.util.Date", "java.util.Timer" ->
          true;
      case "java.time.Clock" -> true;
      default -> owner.startsWith("java.time.") && member.equals("now");
    };
  }

  private static List<String> offenders(ArchRule rule) {
    return rule.evaluate(new ClassFileImporter().importClasses(ImpureSample.class))
        .getFailureReport()
        .getDetails();
  }

  private static java.util.function.Predicate<String> inSample(String method) {
    return line -> line.contains("ImpureSample." + method + "()");
  }
}
