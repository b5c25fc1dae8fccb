// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.site;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests process, network, disk and clock faults, with {@link EchoBroker}s in place of brokers. */
@Order(1)
@Tag("integration")
class SiteTest {
  /** Only a hang reaches it. */
  private static final int LONG_MILLIS = 120_000;

  /** How long a silence is watched. A slow machine only makes it more silent. */
  private static final int SHORT_MILLIS = 400;

  @TempDir private Path directory;
  private Site site;

  private void open(boolean inNamespaces, int brokers) {
    SiteSpec spec = SiteSpec.of(brokers, directory, EchoBroker.command());
    if (inNamespaces) {
      assumeTrue(Sites.namespacesMissing().isEmpty(), () -> Sites.namespacesMissing().get());
      site = Sites.open(spec);
    } else {
      site = Sites.openOnLoopback(spec);
    }
    site.startAll();
    for (int broker : site.brokers()) {
      awaitAnswer(broker);
    }
  }

  private void awaitAnswer(int broker) {
    await()
        .atMost(Duration.ofMillis(LONG_MILLIS))
        .pollInterval(Duration.ofMillis(20))
        .until(() -> tell(broker, "echo up").equals("up"));
  }

  private String tell(int broker, String order) {
    return EchoBroker.ask(site.address(broker), order, LONG_MILLIS);
  }

  /** Whether one hears an answer of the other; that takes both ways. */
  private boolean hears(int from, int to) {
    return asks(from, to, LONG_MILLIS / 2);
  }

  /** Whether one waits in vain for an answer of the other. */
  private boolean isDeaf(int from, int to) {
    return !asks(from, to, SHORT_MILLIS);
  }

  private boolean asks(int from, int to, int waitMillis) {
    String internal = ((LocalSite) site).internalAddress(to);
    return tell(from, "ask " + internal + " hello " + waitMillis).equals("hello");
  }

  @AfterEach
  void close() {
    if (site != null) {
      site.close();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void cutsOnlyTheWaysThatAreNamed(boolean inNamespaces) {
    open(inNamespaces, 3);

    site.network().cut(1, 2);

    assertThat(isDeaf(1, 2)).isTrue();
    assertThat(hears(1, 3)).isTrue();
    assertThat(hears(3, 2)).isTrue();
    assertThat(tell(2, "echo clients")).isEqualTo("clients");

    site.network().heal();

    assertThat(hears(1, 2)).isTrue();
    assertThat(hears(2, 1)).isTrue();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void cutsClientsOff(boolean inNamespaces) {
    open(inNamespaces, 1);

    site.network().cut(1, Network.CLIENTS);
    assertThat(EchoBroker.ask(site.address(1), "echo x", SHORT_MILLIS)).isEqualTo("silence");
    site.network().heal();
    site.network().cut(Network.CLIENTS, 1);
    assertThat(EchoBroker.ask(site.address(1), "echo x", SHORT_MILLIS)).isEqualTo("silence");
    site.network().heal();
    assertThat(tell(1, "echo x")).isEqualTo("x");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void delaysAWay(boolean inNamespaces) {
    open(inNamespaces, 1);
    assumeTrue(site.network().canDelay(), "no delays here");

    site.network().degrade(Network.CLIENTS, 1, 0, 150, 0);
    long startNanos = System.nanoTime();
    assertThat(tell(1, "echo late")).isEqualTo("late");

    assertThat(System.nanoTime() - startNanos).isGreaterThan(Duration.ofMillis(150).toNanos());
  }

  @Test
  void survivesLostPacketsThatOvertakeEachOther() {
    open(true, 2);
    assumeTrue(site.network().canDegrade(), "no macvtap devices here");

    site.network().degrade(1, 2, 0.2, 1, 5);
    site.network().degrade(2, 1, 0.2, 1, 5);

    // TCP mends it, but backs off for long after a few losses, so each attempt is short.
    await().atMost(Duration.ofMillis(LONG_MILLIS)).until(() -> asks(1, 2, 5 * SHORT_MILLIS));
    site.network().degrade(1, 2, 1, 0, 0);
    assertThat(isDeaf(1, 2)).isTrue();
  }

  @Test
  void killsFreezesAndStartsAgain() {
    open(false, 2);

    site.kill(1);
    assertThat(site.isRunning(1)).isFalse();
    assertThat(site.isRunning(2)).isTrue();
    site.startAll();
    awaitAnswer(1);

    site.freeze(1);
    assertThat(EchoBroker.ask(site.address(1), "echo x", SHORT_MILLIS)).isEqualTo("silence");
    assertThat(site.isRunning(1)).isTrue();
    site.thaw(1);
    assertThat(tell(1, "echo x")).isEqualTo("x");

    assertThat(site.stop(2, Duration.ofMillis(LONG_MILLIS))).isTrue();
    int third = site.add();
    site.start(third);
    awaitAnswer(third);
    assertThat(site.brokers()).containsExactly(1, 2, 3);

    assertThat(hears(1, third)).isTrue();
    site.network().cut(1, third);
    assertThat(isDeaf(1, third)).isTrue();
  }

  @Test
  void harmsDiskAndClockOfOneBroker() {
    open(false, 2);
    Disk disk = site.disk(1);
    assumeTrue(
        disk.missing(DiskFailureMode.SYNCS_FAIL).isEmpty(),
        () -> disk.missing(DiskFailureMode.SYNCS_FAIL).get());

    disk.begin(DiskFailureMode.SYNCS_FAIL);
    assertThat(tell(1, "sync a 1")).startsWith("failed: Input/output error");
    assertThat(tell(2, "sync a 1")).isEqualTo("written");
    disk.heal();
    assertThat(tell(1, "sync a 1")).isEqualTo("written");

    disk.begin(DiskFailureMode.STALLED);
    assertThat(EchoBroker.ask(site.address(1), "sync a 2", SHORT_MILLIS)).isEqualTo("silence");
    disk.heal();
    assertThat(tell(1, "sync a 2")).isEqualTo("written");

    site.machine(1).setClock(Duration.ofHours(-1));
    long behindMillis = System.currentTimeMillis() - Long.parseLong(tell(1, "time"));
    assertThat(Duration.ofMillis(behindMillis))
        .isBetween(Duration.ofMinutes(59), Duration.ofMinutes(61));
    site.machine(1).heal();
    assertThat(System.currentTimeMillis() - Long.parseLong(tell(1, "time")))
        .isLessThan(Duration.ofMinutes(1).toMillis());
  }

  @Test
  void losesWhatWasNotSyncedWithThePower() {
    open(false, 1);
    Disk disk = site.disk(1);
    assumeTrue(disk.powerCutMissing().isEmpty(), () -> disk.powerCutMissing().get());

    assertThat(tell(1, "sync kept 1")).isEqualTo("written");
    assertThat(tell(1, "write lost 1")).isEqualTo("written");
    assertThat(tell(1, "write kept 2")).isEqualTo("written");
    site.kill(1);
    disk.cutPower();
    site.start(1);
    awaitAnswer(1);

    assertThat(tell(1, "read kept")).isEqualTo("1");
    assertThat(tell(1, "read lost")).isIn("none", "");

    disk.begin(DiskFailureMode.FULL);
    assertThat(tell(1, "sync more " + "x".repeat(10_000))).contains("No space left");
    disk.heal();
    assertThat(tell(1, "sync more " + "x".repeat(10_000))).isEqualTo("written");
  }

  @Test
  void losesWhatAFailedSyncHasNotWrittenThoughLaterOnesSucceed() {
    open(false, 1);
    Disk disk = site.disk(1);
    assumeTrue(disk.powerCutMissing().isEmpty(), () -> disk.powerCutMissing().get());
    assumeTrue(disk.missing(DiskFailureMode.SYNCS_FAIL).isEmpty(), "needs a C compiler");

    assertThat(tell(1, "sync shown 1")).isEqualTo("written");
    disk.begin(DiskFailureMode.SYNCS_FAIL);
    assertThat(tell(1, "sync shown 2")).startsWith("failed");
    assertThat(tell(1, "sync again 2")).startsWith("failed");
    disk.heal();
    site.kill(1);
    site.start(1);
    awaitAnswer(1);
    assertThat(tell(1, "read shown")).isEqualTo("2");
    assertThat(tell(1, "sync again 3")).isEqualTo("written");
    assertThat(tell(1, "sync new 4")).isEqualTo("written");
    site.kill(1);
    disk.cutPower();
    site.start(1);
    awaitAnswer(1);

    assertThat(tell(1, "read shown")).isEqualTo("1");
    assertThat(tell(1, "read again")).isEqualTo("3");
    assertThat(tell(1, "read new")).isEqualTo("4");
  }

  @Test
  void damagesAndEmptiesADisk() throws Exception {
    open(false, 1);
    assertThat(tell(1, "sync a 0000")).isEqualTo("written");
    site.kill(1);

    assertThat(site.disk(1).flipBit(new SplittableRandom(1))).endsWith(" in a");
    assertThat(Files.readAllBytes(site.disk(1).directory().resolve("a")))
        .hasSize(4)
        .isNotEqualTo("0000".getBytes(java.nio.charset.StandardCharsets.US_ASCII));

    site.disk(1).empty();
    assertThat(site.disk(1).directory()).isEmptyDirectory();
  }

  @Test
  void damageOfEntriesSparesOtherFiles() throws Exception {
    open(false, 1);
    Path journal = Files.createDirectory(site.disk(1).directory().resolve("journal"));
    Files.write(journal.resolve("2.journal"), new byte[100_000]);
    Path payloads = Files.write(journal.resolve("1.payloads"), new byte[1]);

    assertThat(site.disk(1).flipBitOfEntries(new SplittableRandom(1))).endsWith("1.payloads");
    assertThat(Files.readAllBytes(payloads)).hasSize(1).isNotEqualTo(new byte[1]);
  }

  @Test
  void failedReadsLeaveTheDataIntact() throws Exception {
    open(false, 1);
    Disk disk = site.disk(1);
    var missing = disk.missing(DiskFailureMode.READS_FAIL);
    assumeTrue(missing.isEmpty(), missing::get);
    assertThat(tell(1, "sync a 0000")).isEqualTo("written");

    disk.begin(DiskFailureMode.READS_FAIL);
    assertThat(tell(1, "read a")).startsWith("failed: ");

    disk.heal();
    assertThat(tell(1, "read a")).isEqualTo("0000");
  }

  @Test
  void limitsOneBroker() {
    open(false, 1);
    Machine machine = site.machine(1);
    assumeTrue(machine.limitsMissing().isEmpty(), () -> machine.limitsMissing().get());

    machine.limitProcessor(10);
    machine.limitMemory(64 << 20);
    machine.heal();

    assertThat(tell(1, "echo x")).isEqualTo("x");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void leavesNothingButLogs(boolean inNamespaces) throws Exception {
    open(inNamespaces, 1);

    site.close();

    try (var files = Files.list(directory)) {
      assertThat(files.map(file -> file.getFileName().toString())).containsExactly("broker-1.log");
    }
    assertThat(Files.readString(Path.of("/proc/self/mounts"))).doesNotContain(directory.toString());
  }

  @Test
  void refusesADirectoryThatHoldsData() throws Exception {
    Files.createDirectories(directory.resolve("broker-1"));

    assertThatThrownBy(() -> open(false, 1))
        .isInstanceOf(SiteException.class)
        .hasMessageContaining("exists; choose another directory");
    assertThat(directory.resolve("broker-1")).exists();
  }

  @Test
  void saysWhichCommandIsNotThere() {
    SiteSpec spec = SiteSpec.of(1, directory, List.of("/no/such/almadia", "server"));
    site = Sites.openOnLoopback(spec);

    // Whether this process or a shell looks for it, it is told: here, or in the log.
    try {
      site.start(1);
    } catch (SiteException e) {
      assertThat(e).hasMessageContaining("/no/such/almadia");
      return;
    }
    await()
        .atMost(Duration.ofMillis(LONG_MILLIS))
        .until(() -> Files.readString(site.log(1)).contains("/no/such/almadia"));
  }
}
