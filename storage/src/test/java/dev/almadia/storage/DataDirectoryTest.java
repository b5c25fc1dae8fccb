// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.almadia.raft.store.StoreException;
import dev.almadia.raft.store.StoreException.Reason;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.FlushOptions;

/** Whose directory it is, and who may use it. */
@Tag("integration")
class DataDirectoryTest {
  @TempDir Path temp;

  private static void assertRefused(Runnable call, Reason reason, String... named) {
    assertThatThrownBy(call::run)
        .isInstanceOfSatisfying(StoreException.class, e -> assertThat(e.reason()).isEqualTo(reason))
        .hasMessageContainingAll(named)
        .satisfies(e -> assertThat(e.getMessage().lines()).hasSize(1));
  }

  private Path identityFile() {
    return temp.resolve("almadia-broker.properties");
  }

  @Test
  void keepsIdentityAndCluster() {
    UUID incarnation;
    try (DataDirectory directory = DataDirectory.open(temp, 7)) {
      incarnation = directory.incarnation();
      assertThat(directory.clusterId()).isEmpty();
      directory.setClusterId("c-1");
      directory.setClusterId("c-1");
      assertRefused(
          () -> directory.setClusterId("c-2"), Reason.WRONG_DIRECTORY, "cluster c-1", "c-2");
    }
    try (DataDirectory directory = DataDirectory.open(temp, 7)) {
      assertThat(directory.incarnation()).isEqualTo(incarnation);
      assertThat(directory.clusterId()).isEqualTo("c-1");
      assertThat(directory.brokerId()).isEqualTo(7);
    }
  }

  /** A process may have ended between the rename of the file and the sync of its directory. */
  @Test
  void nothingIsReadBeforeItsNameIsOnTheDisk() {
    DataDirectory.open(temp, 7).close();
    List<DurableStep> steps = new ArrayList<>();
    DataDirectory.openAny(temp, (step, done) -> steps.add(step)).close();
    assertThat(steps).containsOnly(DurableStep.DIRECTORY_SYNC).hasSize(2);
  }

  /** A list whose sync failed can be read, and is not on the disk. */
  @Test
  void everyStartWritesTheListOfTablesAnew() throws IOException {
    RocksLogStore.open(temp, StoreOptions.small()).close();
    String before = Files.readString(temp.resolve("store/CURRENT"));
    RocksLogStore.open(temp, StoreOptions.small()).close();
    assertThat(Files.readString(temp.resolve("store/CURRENT"))).isNotEqualTo(before);
  }

  @Test
  void refusesAnotherBroker() {
    DataDirectory.open(temp, 7).close();
    assertRefused(
        () -> DataDirectory.open(temp, 8), Reason.WRONG_DIRECTORY, "broker 7", "broker 8");
    DataDirectory.open(temp, 7).close();
  }

  @Test
  void theSecurityMarkRaisesTheFormatForGood() throws IOException {
    try (DataDirectory directory = DataDirectory.open(temp, 7)) {
      directory.setSecuredRevision(0);
      assertThat(Files.readString(identityFile())).contains("format=5").doesNotContain("secured");
      directory.setSecuredRevision(42);
      directory.setClusterId("c");
    }
    try (DataDirectory directory = DataDirectory.open(temp, 7)) {
      assertThat(directory.securedRevision()).isEqualTo(42);
      directory.setSecuredRevision(0);
    }
    assertThat(Files.readString(identityFile())).contains("format=6", "secured=0");
  }

  @Test
  void onlyTheOwnerCanReadANewDirectory() throws IOException {
    Path data = temp.resolve("new/data");
    DataDirectory.open(data, 7).close();
    assertThat(Files.getPosixFilePermissions(data))
        .isEqualTo(PosixFilePermissions.fromString("rwx------"));
    assertThat(Files.getPosixFilePermissions(data.resolve(IdentityFiles.NAME)))
        .isEqualTo(PosixFilePermissions.fromString("rw-------"));
  }

  @Test
  void refusesANewerFormat() throws IOException {
    Files.writeString(identityFile(), "format=11\nwho.knows=what\n");
    assertRefused(
        () -> DataDirectory.open(temp, 7), Reason.WRONG_DIRECTORY, "format 11", "newer version");
  }

  @Test
  void refusesTheFormatBeforeReplicasHadLives() throws IOException {
    Files.writeString(identityFile(), "format=4\nwho.knows=what\n");
    assertRefused(
        () -> DataDirectory.open(temp, 7), Reason.WRONG_DIRECTORY, "format 4", "early version");
  }

  @Test
  void refusesDamagedAndEmptyIdentity() throws IOException {
    DataDirectory.open(temp, 7).close();
    String right = Files.readString(identityFile());
    Files.writeString(identityFile(), right.replace("broker.id=7", "broker.id=1"));
    assertRefused(() -> DataDirectory.open(temp, 1), Reason.CORRUPT, "checksum");
    Files.writeString(identityFile(), "");
    assertRefused(() -> DataDirectory.open(temp, 7), Reason.CORRUPT, "damaged");
    Files.write(identityFile(), right.substring(0, 40).getBytes(StandardCharsets.UTF_8));
    assertRefused(() -> DataDirectory.open(temp, 7), Reason.CORRUPT, "damaged");
  }

  /** A store that is whole would be of no use without it. */
  @Test
  void restoresADamagedOrMissingIdentityOfABrokerInACluster() throws IOException {
    UUID incarnation;
    try (DataDirectory directory = DataDirectory.open(temp, 7)) {
      incarnation = directory.incarnation();
      directory.setReady();
      directory.setClusterId("c-1");
    }
    String right = Files.readString(identityFile());
    for (String damaged : new String[] {"", right.replace("broker.id=7", "broker.id=1")}) {
      Files.writeString(identityFile(), damaged);
      assertIsBroker7(incarnation);
    }
    Files.delete(identityFile());
    assertIsBroker7(incarnation);
    assertThat(identityFile()).hasContent(right);
  }

  /** As version 0.1 leaves it when it runs on the directory for a while. */
  @Test
  void theIdentityCountsAndNotAnOlderCopy() throws IOException {
    DataDirectory.open(temp, 7).close();
    Path copy = temp.resolve("almadia-broker.properties.copy");
    String old = Files.readString(copy);
    try (DataDirectory directory = DataDirectory.open(temp, 7)) {
      directory.setReady();
      directory.setClusterId("c-1");
    }
    Files.writeString(copy, old);

    try (DataDirectory directory = DataDirectory.open(temp, 7)) {
      assertThat(directory.clusterId()).isEqualTo("c-1");
    }

    assertThat(copy).hasSameTextualContentAs(identityFile());
    Files.writeString(copy, old);
    Files.writeString(identityFile(), "");
    assertRefused(() -> DataDirectory.open(temp, 7), Reason.CORRUPT, "damaged");
  }

  private void assertIsBroker7(UUID incarnation) {
    try (DataDirectory directory = DataDirectory.open(temp, 7)) {
      assertThat(directory.incarnation()).isEqualTo(incarnation);
      assertThat(directory.clusterId()).isEqualTo("c-1");
      assertThat(directory.isReady()).isTrue();
    }
  }

  @Test
  void refusesADirectoryWithForeignFiles() throws IOException {
    Files.writeString(temp.resolve("letters.txt"), "dear");
    assertRefused(
        () -> DataDirectory.open(temp, 7), Reason.WRONG_DIRECTORY, "letters.txt", "not empty");
  }

  @Test
  void goesOnAfterACrashWhileItWasMade() throws IOException {
    Files.writeString(temp.resolve("almadia-broker.properties.tmp"), "half");
    Files.writeString(temp.resolve("almadia.lock"), "");
    DataDirectory.open(temp, 7).close();
    // The store was begun and never completed.
    Files.createDirectories(temp.resolve("store"));
    Files.writeString(temp.resolve("store/CURRENT"), "MANIFEST-000001\n");
    RocksLogStore.open(temp, StoreOptions.small()).close();
    RocksLogStore.open(temp, StoreOptions.small()).close();
  }

  @Test
  void refusesAStoreThatWasMadeForAnotherDirectory() throws Exception {
    Path first = temp.resolve("first");
    Path second = temp.resolve("second");
    try (RocksLogStore store = RocksLogStore.open(first, StoreOptions.small());
        FlushOptions wait = new FlushOptions().setWaitForFlush(true)) {
      PayloadWork.drain(store);
      store.files().db().flush(wait, store.files().all());
    }
    RocksLogStore.open(second, StoreOptions.small()).close();
    Files.move(second.resolve("store"), temp.resolve("aside"));
    Image.of(first.resolve("store"), second.resolve("store"));
    assertThatThrownBy(() -> RocksLogStore.open(second, StoreOptions.small()))
        .isInstanceOf(StoreException.class)
        .hasMessageContaining("made for another directory");
  }

  @Test
  void isLockedWithinAProcess() {
    try (DataDirectory directory = DataDirectory.open(temp, 7)) {
      assertRefused(() -> DataDirectory.open(temp.resolve("."), 7), Reason.LOCKED, temp.toString());
      assertThat(directory.path()).isEqualTo(temp);
    }
    DataDirectory.open(temp, 7).close();
  }

  @Test
  void isLockedAgainstAnotherProcess() throws Exception {
    Path directory = Files.createDirectory(temp.resolve("data"));
    try (Child child = Child.start("hold", directory)) {
      assertThat(child.readLine()).isEqualTo("held");
      assertRefused(
          () -> DataDirectory.openAny(directory),
          Reason.LOCKED,
          directory.toString(),
          "pid " + child.process().pid());
    }
    DataDirectory.openAny(directory).close();
  }

  @Test
  void keepsSmallThingsForItsBroker() {
    try (DataDirectory directory = DataDirectory.open(temp, 7)) {
      assertThat(directory.note("peers")).isNull();
      directory.keepNote("peers", new byte[] {1, 2});
      directory.keepNote("peers", new byte[] {3});
    }
    try (DataDirectory directory = DataDirectory.open(temp, 7)) {
      assertThat(directory.note("peers")).containsExactly(3);
    }
  }

  @Test
  void foldersOfSingleFilesDoNotCountAsSetAsideDirectories() throws IOException {
    try (DataDirectory directory = DataDirectory.open(temp, 7)) {
      directory.keepReplaced("log", new byte[1]);
      Files.createDirectory(temp.resolve(SetAside.TABLES));
      Files.createDirectory(temp.resolve("set-aside-1"));

      assertThat(directory.usage().asideFolders()).isEqualTo(1);
    }
  }

  @Test
  void whatItHeldIsSetAsideAndItBeginsAnew() throws IOException {
    UUID before;
    Path folder;
    try (DataDirectory directory = DataDirectory.open(temp, 7)) {
      RocksLogStore.open(directory, StoreOptions.defaults()).close();
      before = directory.incarnation();
      folder = directory.setAside("1");
    }
    try (DataDirectory directory = DataDirectory.open(temp, 7)) {
      assertThat(directory.incarnation()).isNotEqualTo(before);
      RocksLogStore store = RocksLogStore.open(directory, StoreOptions.defaults());
      assertThat(store.openedRound()).isZero();
      store.close();
    }
    try (DataDirectory kept = DataDirectory.open(folder, 7)) {
      assertThat(kept.incarnation()).isEqualTo(before);
      RocksLogStore store = RocksLogStore.open(kept, StoreOptions.defaults());
      assertThat(store.openedRound()).isPositive();
      store.close();
    }
  }

  @Test
  void aCrashWhileItIsSetAsideLeavesNothingHalfDone() throws IOException {
    DataDirectory.open(temp, 7).close();
    Files.writeString(temp.resolve("almadia-set-aside.plan"), "set-aside-1");
    Files.createDirectories(temp.resolve("set-aside-1"));
    Files.move(identityFile(), temp.resolve("set-aside-1/almadia-broker.properties"));
    Files.createDirectories(temp.resolve("journal"));

    DataDirectory.open(temp, 7).close();

    assertThat(temp.resolve("set-aside-1/journal")).exists();
    assertThat(temp.resolve("journal")).doesNotExist();
    assertThat(temp.resolve("almadia-set-aside.plan")).doesNotExist();
    assertThat(identityFile()).exists();
  }
}
