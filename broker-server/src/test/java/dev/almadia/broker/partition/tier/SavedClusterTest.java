// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.tier;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.almadia.broker.core.Lineage;
import dev.almadia.broker.metadata.core.topics.TopicTiering;
import dev.almadia.broker.partition.core.segment.ObjectKeys;
import dev.almadia.broker.partition.core.segment.SegmentList;
import dev.almadia.broker.partition.core.segment.SegmentWriter;
import dev.almadia.broker.partition.core.segment.TieringRules.Manifest;
import dev.almadia.broker.transport.core.ByteSlice;
import dev.almadia.internal.v1.Catalog;
import dev.almadia.internal.v1.Segment;
import dev.almadia.internal.v1.SegmentListState;
import dev.almadia.storage.objects.Content;
import dev.almadia.storage.objects.ObjectStore;
import dev.almadia.storage.objects.ObjectStoreException;
import dev.almadia.storage.objects.StoreAddress;
import dev.almadia.v1.RestoreGap;
import dev.almadia.v1.RestoreSource;
import dev.almadia.v1.StoredBatch;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a restore finds in a directory store. Each write takes one second of the store's clock. */
class SavedClusterTest {
  private static final ObjectKeys KEYS = new ObjectKeys("old");
  private static final ObjectKeys NEW = new ObjectKeys("new");
  private static final long GROUP = 7;

  @TempDir Path folder;
  private ObjectStore store;
  private long nowMs;

  @BeforeEach
  void open() {
    store = StoreAddress.of(folder).open();
  }

  private String dated(String key) {
    nowMs += 1000;
    for (Path file : List.of(folder.resolve(key), folder.resolve(key + ObjectKeys.COPY))) {
      try {
        if (Files.exists(file)) {
          Files.setLastModifiedTime(file, FileTime.fromMillis(nowMs));
        }
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
    return key;
  }

  private Segment segment(String name, long firstOffset, long endOffset, boolean hasKeys) {
    ByteArrayOutputStream file = new ByteArrayOutputStream();
    SegmentWriter writer =
        new SegmentWriter(
            bytes -> file.write(bytes.array(), bytes.offset(), bytes.length()), 100, hasKeys);
    for (long offset = firstOffset; offset < endOffset; offset++) {
      var batch =
          StoredBatch.newBuilder().setFirstOffset(offset).setAppendTimeMs(1).setRecordCount(1);
      batch.getRecordsBuilder().addRecordsBuilder().setKey(ByteString.copyFromUtf8("k" + offset));
      batch.setCrc32C(ByteSlice.of(batch.getRecords().toByteArray()).crc32c());
      writer.add(ByteSlice.of(batch.build().toByteArray()), false);
    }
    Segment segment =
        writer.finish().setName(name).setFirstOffset(firstOffset).setUploaded(true).build();
    store.put(KEYS.segment(GROUP, segment), Content.of(file.toByteArray()));
    dated(KEYS.segment(GROUP, segment));
    return segment;
  }

  /** One copy of the data directories, with one partition. */
  private final class Writer {
    private final SegmentListState.Builder list = SegmentListState.newBuilder();
    private Lineage catalogs = Lineage.EMPTY;
    private int epoch;
    private int saved;

    /** A copy that starts in the next term; with {@link Lineage#NONE} at feature level 2. */
    Writer restarted(int newEpoch) {
      Writer copy = new Writer();
      copy.list.mergeFrom(list.build()).setTerm(list.getTerm() + 1);
      copy.catalogs = catalogs;
      copy.epoch = newEpoch;
      return copy;
    }

    String catalog() {
      catalogs = catalogs.with(epoch, ++saved);
      Catalog.Builder catalog = Catalog.newBuilder().setTimeMs(1 + nowMs);
      catalog.setLineage(catalogs.state()).addTopicsBuilder().addGroupIds(GROUP);
      String key = KEYS.catalog(list.getTerm(), saved, epoch, catalog.build());
      Documents.write(store, key, catalog.build());
      return dated(key);
    }

    /** Rolls and marks a segment, and returns the key of the manifest. */
    String upload(int records) {
      SegmentList before = new SegmentList(list.build());
      String name = before.newName(list.getTerm(), records, epoch);
      list.addSegments(segment(name, before.endOffset(), before.endOffset() + records, false))
          .setVersion(before.version() + 2)
          .setLineage(before.lineage().with(epoch, before.version() + 2).state());
      return manifest();
    }

    String manifest() {
      String key =
          KEYS.manifests(GROUP)
              + ObjectKeys.manifestName(new SegmentList(list.build()), catalogs.last());
      Documents.write(store, key, list.build());
      return dated(key);
    }
  }

  private Writer started(int epoch) {
    Writer writer = new Writer().restarted(epoch);
    writer.catalog();
    return writer;
  }

  private void damage(String key) {
    store.put(key, Content.of(new byte[] {1}));
    store.put(key + ObjectKeys.COPY, Content.of(new byte[] {1}));
    dated(key);
  }

  private void delete(String key) {
    store.delete(key);
    store.delete(key + ObjectKeys.COPY);
  }

  private void note(String key) {
    store.put(key + ObjectKeys.NOTE, Content.of(new byte[] {1}));
  }

  private SavedPartition saved(int history) {
    return SavedCluster.read(store, "source", KEYS.clusterId(), history, null)
        .partition(store, GROUP);
  }

  private static List<Long> ends(Manifest manifest) {
    return manifest.list().segments().stream().map(Segment::getEndOffset).toList();
  }

  private List<Long> ends(int history) {
    return ends(saved(history).manifest());
  }

  private List<String> gaps() {
    return saved(1).gaps().stream().map(RestoreGap::getMessage).toList();
  }

  @Test
  void segmentsBehindAnIntactManifestAreNoGap() {
    started(1).upload(10);
    segment("1-2-0-1", 10, 20, false);

    assertThat(ends(1)).containsExactly(10L);
    assertThat(gaps()).isEmpty();
    assertThat(saved(1).isRebuilt()).isFalse();
  }

  @Test
  void theRecordsOfADeletedManifestAreLeftOutWithAWarning() {
    Writer writer = started(1);
    writer.upload(10);
    delete(writer.upload(10));

    assertThat(ends(1)).containsExactly(10L);
    assertThat(saved(1).warnings()).containsExactly(RestoreWarning.UNLISTED_RECORDS);
  }

  @Test
  void anUnlistedRewriteGivesNoWarning() {
    started(1).upload(10);
    segment("1-2-0", 5, 10, true);

    assertThat(saved(1).warnings()).isEmpty();
  }

  @Test
  void lostNeighboursMakeOneGap() {
    Writer writer = started(1);
    List.of(10, 10, 10, 10).forEach(writer::upload);
    store.delete(KEYS.segment(GROUP, writer.list.getSegments(1)));
    store.put(KEYS.segment(GROUP, writer.list.getSegments(2)), Content.of(new byte[9]));

    assertThat(gaps()).singleElement().asString().startsWith("lacks offsets 10 to 29");
  }

  @Test
  void anUnreadableManifestIsReplacedByTheOlderOneAndTheSegmentsAfterIt() {
    Writer writer = started(1);
    writer.upload(10);
    damage(writer.upload(10));

    assertThat(ends(1)).containsExactly(10L, 20L);
    assertThat(gaps()).singleElement().asString().startsWith("may lack offsets from 20 on");
    assertThat(saved(1).histories()).hasSize(1);
  }

  @Test
  void aMergeReplacesItsPartsAndTheNameOfALostManifestKeepsItsTrim() {
    segment("1-0-0-1", 0, 10, false);
    segment("1-2-0-1", 10, 20, false);
    segment("1-4-0-1", 20, 30, false);
    segment("1-6-0-1", 30, 40, false);
    segment("1-8-0", 10, 30, false);
    assertThat(ends(1)).containsExactly(10L, 30L, 40L);
    assertThat(gaps()).isEmpty();

    damage(KEYS.manifests(GROUP) + "9-15-1.manifest");
    assertThat(ends(1)).containsExactly(30L, 40L);
    assertThat(saved(1).manifest().list().state().getStartOffset()).isEqualTo(15);
  }

  @Test
  void aRebuiltListNamesItsHolesAndUnreadableObjects() {
    segment("1-2-0", 10, 20, false);
    segment("1-6-0", 30, 40, false);
    store.put(KEYS.folder(GROUP) + "1-8-0.segment", Content.of(new byte[99]));

    assertThat(ends(1)).containsExactly(20L, 40L);
    assertThat(gaps())
        .map(gap -> gap.substring(0, gap.indexOf(':')))
        .containsExactly(
            "lacks offsets 0 to 9", "lacks offsets 20 to 29", "may lack offsets from 40 on");
  }

  @Test
  void aRebuiltCompactedPartitionTakesTheRewriteAndIsIncomplete() {
    segment("1-0-0", 0, 10, true);
    segment("1-2-0", 10, 20, true);
    segment("1-4-0", 4, 6, true);

    assertThat(ends(1)).containsExactly(6L, 20L);
    assertThat(gaps()).singleElement().asString().contains("deleted ones");
  }

  @Test
  void aRebuiltCompactedPartitionStartsAtItsLastKnownTrim() {
    segment("1-4-0", 4, 6, true);
    assertThat(saved(1).manifest().list().state().getStartOffset()).isZero();

    damage(KEYS.manifests(GROUP) + "9-2-1.manifest");
    assertThat(saved(1).manifest().list().state().getStartOffset()).isEqualTo(2);
  }

  @Test
  void aRebuiltListFollowsTheLastWrittenOfTwoHistories() {
    segment("1-0-0-1", 0, 10, false);
    segment("2-2-0-2", 10, 20, false);
    segment("2-4-0-2", 20, 30, false);
    segment("2-2-0-3", 10, 12, false);

    assertThat(ends(1)).containsExactly(10L, 12L);
    assertThat(gaps()).singleElement().asString().contains("a diverged timeline from offset 10");
  }

  @Test
  void aRebuiltListKeepsTheStartOfASegmentThatARecoveryHasCut() {
    segment("1-0-0-1", 0, 10, false);
    segment("2-2-0-2", 5, 8, false);

    assertThat(ends(1)).containsExactly(5L, 8L);
  }

  @Test
  void aHistoryDoesNotTakeTheSegmentsOfAnotherForItsOwn() {
    Writer copy = started(1);
    Writer first = copy.restarted(2);
    first.catalog();
    first.upload(10);
    copy.restarted(3).catalog();

    assertThat(ends(1)).isEmpty();
    assertThat(ends(2)).containsExactly(10L);
  }

  @Test
  void historiesGoByTheirLastCatalogButAClusterHasItsOwnFirst() {
    Writer copy = started(1);
    copy.upload(10);
    Writer lost = copy.restarted(2);
    lost.catalog();
    lost.upload(10);
    lost.upload(10);
    Writer putBack = copy.restarted(3);
    putBack.catalog();
    assertThat(ends(1)).containsExactly(10L);
    assertThat(ends(2)).containsExactly(10L, 20L, 30L);

    List.of(1, 1, 1).forEach(putBack::upload);
    assertThat(ends(1)).endsWith(13L);
    assertThat(ends(2)).endsWith(30L);
    assertThat(saved(1).histories()).hasSize(2);

    lost.catalog();
    assertThat(ends(1)).endsWith(30L);
    SavedCluster own =
        SavedCluster.read(store, "source", KEYS.clusterId(), 1, () -> putBack.catalogs);
    assertThat(ends(own.partition(store, GROUP).manifest())).endsWith(13L);
  }

  @Test
  void aPartitionThatHasForkedAloneGetsTheNextNumber() {
    Writer copy = started(1);
    copy.upload(10);
    copy.restarted(2).upload(10);
    copy.restarted(3).upload(1);

    assertThat(ends(1)).endsWith(11L);
    assertThat(ends(2)).endsWith(20L);
  }

  @Test
  void withoutEpochsNotesTellTheHistoriesApart() {
    Writer copy = started(Lineage.NONE);
    copy.upload(10);
    Writer lost = copy.restarted(Lineage.NONE);
    note(lost.upload(10));
    note(lost.upload(10));
    assertThat(List.of(ends(1), ends(2))).containsExactly(List.of(10L), List.of(10L, 20L, 30L));

    note(lost.catalog());
    Writer putBack = copy.restarted(Lineage.NONE);
    putBack.catalog();
    List.of(1, 1, 1).forEach(putBack::upload);
    assertThat(ends(1)).endsWith(13L);
    assertThat(ends(2)).endsWith(30L);
    assertThat(saved(1).histories()).hasSize(2);
  }

  @Test
  void newTimesOfACopiedBucketSplitNoHistory() {
    Writer writer = started(Lineage.NONE);
    String catalog = writer.catalog();
    writer.catalog();
    String manifest = writer.upload(10);
    writer.upload(10);
    dated(catalog);
    dated(manifest);

    assertThat(ends(1)).endsWith(20L);
    assertThat(saved(1).histories()).hasSize(1);
  }

  @Test
  void anUnreadableCatalogFallsBackAndNamesTheFoldersThatAreNewer() {
    Writer writer = started(1);
    damage(writer.catalog());
    store.put(KEYS.folder(9) + "1-0-0.segment", Content.of(new byte[1]));

    SavedCluster cluster = SavedCluster.read(store, "source", KEYS.clusterId(), 1, null);

    assertThat(cluster.catalog(store).getTopicsCount()).isEqualTo(1);
    assertThat(cluster.problems(store).toString()).contains("cannot be read", "old/@9");
  }

  private RestoreSource pinned(int history) {
    Pins pins = new Pins(NEW, KEYS.clusterId(), List.of(Pins.Pin.of(saved(history))));
    pins.save(store);
    return pins.source(history);
  }

  @Test
  void aPinOutlastsLaterWritesAndFollowsOnlyItsOwnHistoryAfterASweep() {
    Writer copy = started(1);
    Writer writer = copy.restarted(2);
    String first = writer.upload(10);
    String pin = pinned(1).getManifests(0);
    String second = writer.upload(10);
    assertThat(ends(Pins.pinned(store, KEYS, GROUP, pin))).containsExactly(10L);

    delete(first);
    assertThat(ends(Pins.pinned(store, KEYS, GROUP, pin))).containsExactly(10L, 20L);

    delete(second);
    copy.restarted(3).upload(1);
    assertThatThrownBy(() -> Pins.pinned(store, KEYS, GROUP, pin))
        .isInstanceOf(ObjectStoreException.class);
  }

  @Test
  void aLaterLeaderOfARestoreInPlaceGoesOnWithTheSameRebuiltList() {
    segment("1-0-0", 0, 10, false);
    Manifest first =
        Pins.inPlace(store, KEYS, () -> Lineage.EMPTY, new TopicTiering.Source("old", GROUP));
    segment("1-2-0", 10, 20, false);

    assertThat(ends(first)).containsExactly(10L);
    assertThat(Backups.manifest(store, KEYS, GROUP, first.key()).list().state())
        .isEqualTo(first.list().state());
  }
}
