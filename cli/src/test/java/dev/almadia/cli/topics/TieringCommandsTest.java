// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.topics;

import static dev.almadia.cli.testing.Hang.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.io.MoreFiles;
import com.google.protobuf.ByteString;
import dev.almadia.broker.partition.tier.Documents;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.testing.Cli;
import dev.almadia.cli.testing.RealCluster;
import dev.almadia.internal.v1.Catalog;
import dev.almadia.internal.v1.CatalogGroup;
import dev.almadia.storage.objects.ObjectStore;
import dev.almadia.storage.objects.StoreAddress;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.util.List;
import java.util.zip.DeflaterOutputStream;
import org.assertj.core.util.Files;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.RegisterExtension;

/** What the manual says of tiering, on three real brokers that share a directory. */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("integration")
class TieringCommandsTest {
  private static final Path STORE = Files.newTemporaryFolder().toPath();
  private static final ObjectStore OBJECTS = StoreAddress.of(STORE).open();

  @RegisterExtension
  static final RealCluster CLUSTER =
      new RealCluster().with("object-store", "file:" + STORE).with("object-keep-ms", "10000");

  @Order(0)
  @RegisterExtension
  static final AfterAllCallback CLEANUP = context -> MoreFiles.deleteRecursively(STORE);

  private static Cli.Run run(String line) {
    return CLUSTER.run(line, "");
  }

  private static String out(String line) {
    return run(line).succeeds().out();
  }

  /** It runs while the store has only one cluster. */
  @Test
  @Order(0)
  void uploadedRecordsAreReadWithoutABrokerAndRestored() {
    out(
        "topics create orders --config tiering=on --config tiering.lag=1s --config local.retention.time=1ms");
    CLUSTER.run("produce orders --key-separator :", "a:1\nb:2\na:3\n").succeeds();
    String read = "consume orders --from-store file:" + STORE + " -f %o=%v,";
    await().until(() -> run(read).out().equals("0=1,1=2,2=3,"));
    assertThat(out(read + " -O 1:2")).isEqualTo("1=2,");
    assertThat(out(read + " -O -1")).isEqualTo("2=3,");
    assertThat(out(read + " -O @2020-01-01 -n 2")).isEqualTo("0=1,1=2,");
    assertThat(out(read + " --key-prefix a")).isEqualTo("0=1,2=3,");
    Cli.Run found = run(read + " --key a --search 3").succeeds();
    assertThat(found.out()).isEqualTo("2=3,");
    assertThat(found.err()).contains("searched 3 records, found 1");
    run(read + " --where total").refuses(ExitCode.USAGE, "where is 'total'");
    run(read + " -p 1").refuses(ExitCode.NOT_FOUND, "partitions 0 to 0");
    // A segment can be read from the store before its leader has committed the upload.
    await()
        .untilAsserted(() ->
            assertThat(out("topics describe orders"))
                .contains("in the object store")
                .containsPattern("tiering.lag +1s"));
    assertThat(out("partitions verify orders --store")).containsPattern("0 +yes");
    assertThat(out("topics create copy --restore-from orders")).containsPattern("copy +1 +3 ");
    assertThat(out("consume copy -O start:end -f %o=%v,")).isEqualTo("0=1,1=2,2=3,");
    var absent = run("topics create other --restore-from absent");
    absent.refuses(ExitCode.NOT_FOUND, "no records of topic");
    assertThat(absent.err()).doesNotContain("create it");
    run("cluster restore --from absent")
        .refuses(ExitCode.USAGE, "no metadata backup of that cluster");
  }

  private static Cli.Run readStore(String source) {
    return run("consume " + source + " --from-store file:" + STORE + " -f %v,");
  }

  private static String read(String topic, String range) {
    return run("consume " + topic + " -O " + range + " -f %v,").succeeds().out();
  }

  private static void assertPartlyDone(Cli.Run run, String... parts) {
    assertThat(run.exitCode()).as(run.err()).isEqualTo(ExitCode.PARTLY_DONE);
    assertThat(run.err()).contains(parts);
  }

  @Test
  void aMissingObjectIsNamedAndTheRestIsDelivered() {
    OBJECTS.delete(
        GoneCluster.write(OBJECTS, "missing", -1).keys().folder(GoneCluster.GROUP)
            + "1-2-0.segment");
    String lack = "partition 0 of topic 'missing' lacks offsets 3 to 5";

    Cli.Run stored = readStore("missing/missing");
    assertThat(stored.out()).isEqualTo("0,1,2,6,7,8,");
    assertPartlyDone(stored, lack);
    readStore("missing/missing -O 0:3").succeeds();
    readStore("missing/missing -O 6").succeeds();
    readStore("missing/missing -n 3").succeeds();

    assertPartlyDone(run("cluster restore --from missing"), lack, "nothing left to copy");
    assertThat(read("missing", "6:end")).isEqualTo("6,7,8,");
    assertThat(run("consume missing -O 3:end").err()).contains("Offsets 3 to 5");
  }

  @Test
  void aDamagedBlockCostsOnlyItsRecordsAndIsFoundAfterARestore() {
    GoneCluster.write(OBJECTS, "flipped", -1).writeSegment("1-2-0", 3, "", 4);

    Cli.Run stored = readStore("flipped/flipped");
    assertThat(stored.out()).isEqualTo("0,1,2,3,5,6,7,8,");
    assertPartlyDone(stored, "lacks offsets 4 to 4", "1-2-0.segment is damaged");

    run("topics create flipped --restore-from flipped/flipped").succeeds();
    assertThat(read("flipped", "0:3")).isEqualTo("0,1,2,");
    assertThat(run("partitions verify flipped --store").exitCode()).isNotZero();
    await()
        .until(
            () -> run("cluster health -o jsonl").out(),
            health -> health.contains("OBJECT_LOST") && health.contains("flipped"));
  }

  @Test
  void aFolderWithoutCatalogAndManifestIsRestoredFromItsSegments() {
    GoneCluster gone = GoneCluster.write(OBJECTS, "bare", -1);
    gone.deleteAllIn(gone.keys().catalogs());
    gone.deleteAllIn(gone.keys().manifests(GoneCluster.GROUP));

    run("cluster restore --from bare").refuses(ExitCode.FAILED, "No metadata backup", "bare/@7");
    assertThat(readStore("bare/@7").succeeds().out()).isEqualTo("0,1,2,3,4,5,6,7,8,");
    run("topics create bare --restore-from bare/@7").succeeds();
    assertThat(read("bare", "start:end")).isEqualTo("0,1,2,3,4,5,6,7,8,");
    assertThat(run("partitions verify bare --store").succeeds().out()).containsPattern("0 +yes");

    OBJECTS.delete(gone.keys().folder(GoneCluster.GROUP) + "1-2-0.segment");
    assertPartlyDone(run("topics create holed --restore-from bare/@7"), "lacks offsets 3 to 5");
    assertThat(read("holed", "start:end")).isEqualTo("0,1,2,6,7,8,");
  }

  @Test
  void groupsGoOnAtTheirOffsetsWhetherTheCatalogCompressedThemOrNot() throws IOException {
    ByteString.Output part = ByteString.newOutput();
    try (OutputStream out = new DeflaterOutputStream(part)) {
      Catalog.newBuilder().addGroups(savedGroup("compressed", 4)).build().writeTo(out);
    }
    Catalog.Builder catalog = Catalog.newBuilder().addGroups(savedGroup("plain", 7));
    catalog.addPackedGroupsBuilder().setCount(1).setContent(part.toByteString());
    GoneCluster.write(OBJECTS, "aged", -1, catalog);

    out("cluster restore --from aged");

    assertThat(out("consume aged -g compressed -n 2 -f %v,")).isEqualTo("4,5,");
    assertThat(out("consume aged -g plain -n 2 -f %v,")).isEqualTo("7,8,");
  }

  private static CatalogGroup savedGroup(String name, long offset) {
    CatalogGroup.Builder group = CatalogGroup.newBuilder().setGroup(name);
    group.addOffsetsBuilder().setOffset(offset).getSourceBuilder().setTopic("aged").setTopicId(1);
    return group.build();
  }

  @Test
  void aDamagedIndexIsNamedWithoutAManifest() {
    GoneCluster gone = GoneCluster.write(OBJECTS, "index", -1);
    gone.deleteAllIn(gone.keys().manifests(GoneCluster.GROUP));
    gone.flipIndexBit("1-2-0");
    String[] lack = {"lacks offsets 3 to 5", "1-2-0.segment cannot be read"};

    assertPartlyDone(readStore("index/index"), lack);
    assertPartlyDone(run("cluster restore --from index --dry-run"), lack);

    gone.flipIndexBit("1-2-0");
    assertThat(run("cluster restore --from index").succeeds().err()).doesNotContain("warning");
    assertThat(read("index", "start:end")).isEqualTo("0,1,2,3,4,5,6,7,8,");
  }

  @Test
  void anIndexThatCannotBeCheckedIsUsedWithAWarning() {
    GoneCluster gone = GoneCluster.write(OBJECTS, "older", -1);
    gone.deleteAllIn(gone.keys().manifests(GoneCluster.GROUP));
    gone.writeSegment("1-2-0", 3, "", 4);
    String warning = "warning: topic 'older' has older segments whose indexes";

    Cli.Run stored = readStore("older/older");
    assertThat(stored.out()).isEqualTo("0,1,2,3,5,6,7,8,");
    assertPartlyDone(stored, warning, "lacks offsets 4 to 4");
    assertThat(run("cluster restore --from older").succeeds().err()).containsOnlyOnce(warning);

    gone.writeSegment("1-2-0", 3, "", -1);
    assertThat(read("older", "start:end")).isEqualTo("0,1,2,3,4,5,6,7,8,");
  }

  @Test
  void theResponseOfARestoreWarnsOfTransactionsAndResends() {
    GoneCluster.write(OBJECTS, "warned", -1);

    for (String restore :
        List.of(
            "cluster restore --from warned", "topics create warned --restore-from warned/warned")) {
      assertThat(out(restore + " --dry-run -o json"))
          .containsOnlyOnce("come back in part")
          .containsOnlyOnce("stored again");
    }
  }

  @Test
  void anotherHistoryIsNamedAndCanBeChosen() {
    GoneCluster gone = GoneCluster.write(OBJECTS, "forked", -1);
    gone.writeHistory("other", 2);
    Documents.note(
        OBJECTS, Documents.list(OBJECTS, gone.keys().manifests(GoneCluster.GROUP)).get(0));

    Cli.Run first = readStore("forked/forked -n 1").succeeds();
    assertThat(first.out()).isEqualTo("other0,");
    assertThat(first.err()).contains("2 diverged timelines", "timeline 2: last written");
    assertThat(readStore("forked/forked -n 1 --history 2").succeeds().out()).isEqualTo("0,");
    readStore("forked/forked --history 3").refuses(ExitCode.NOT_FOUND, "only 2 timelines");

    run("cluster restore --from forked --history 2").succeeds();
    assertThat(read("forked", "0:2")).isEqualTo("0,1,");
    run("cluster restore --from forked --history 2").succeeds();
    run("cluster restore --from forked").refuses(ExitCode.PRECONDITION, "not from this restore");
  }

  @Test
  void retentionIsAnnouncedAndCanBeOverridden() {
    GoneCluster.write(OBJECTS, "aged", 60_000);

    assertThat(run("cluster restore --from aged --dry-run").succeeds().err())
        .contains("would remove about 9 of the 9 records", "--config retention.time=forever");
    String keep = " --config retention.time=forever";
    assertThat(
            run("topics create few --restore-from aged/aged --dry-run --set retention.records=2"
                    + keep)
                .succeeds()
                .err())
        .contains("about 7 of the 9", "add --config retention.records=unlimited\n");

    assertThat(run("cluster restore --from aged" + keep).succeeds().err())
        .doesNotContain("warning");
    assertThat(run("topics describe aged").out()).containsPattern("retention.time +forever");
  }
}
