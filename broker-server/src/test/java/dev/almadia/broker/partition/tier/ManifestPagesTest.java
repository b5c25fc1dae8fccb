// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.tier;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.partition.core.segment.ObjectKeys;
import dev.almadia.broker.partition.core.segment.SegmentLimits;
import dev.almadia.broker.partition.core.segment.SegmentList;
import dev.almadia.internal.v1.Segment;
import dev.almadia.internal.v1.SegmentListState;
import dev.almadia.storage.objects.Content;
import dev.almadia.storage.objects.ObjectStore;
import dev.almadia.storage.objects.ObjectStoreException;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** One partition's list, whose pages have four segments on average. */
class ManifestPagesTest {
  private static final SegmentLimits LIMITS = new SegmentLimits(1, 1, 1, 1, 1, 4, 0, 0, 0, 0, 0);
  private static final String MANIFESTS = new ObjectKeys("c").manifests(7);
  private static final String PAGES = new ObjectKeys("c").folder(7) + ObjectKeys.PAGES;

  private final MemoryStore store = new MemoryStore();
  private final List<Segment> segments = new ArrayList<>();
  private long version;
  private long startOffset;
  private long endOffset;

  private Segment.Builder segment(long from, long to) {
    return Segment.newBuilder()
        .setName("1-" + version++ + "-0")
        .setFirstOffset(from)
        .setEndOffset(to);
  }

  private void roll(int records) {
    segments.add(segment(endOffset, endOffset + records).build());
    endOffset += records;
  }

  /** Marks the first segments as uploaded, or as copied from their source. */
  private void mark(int count) {
    version++;
    for (int number = 0; number < count; number++) {
      segments.set(
          number, segments.get(number).toBuilder().setUploaded(true).clearSource().build());
    }
  }

  private void upload(int count) {
    IntStream.range(0, count).forEach(unused -> roll(1));
    mark(segments.size());
  }

  /** Lists the segments so far as a restore does. */
  private void adopt() {
    segments.replaceAll(one -> one.toBuilder().setSource("old/1/" + one.getName()).build());
  }

  private void rewrite(int from, int to) {
    List<Segment> replaced = segments.subList(from, to);
    Segment last = segments.get(to - 1);
    Segment.Builder joined = segment(replaced.get(0).getFirstOffset(), last.getEndOffset());
    replaced.clear();
    segments.add(from, joined.setUploaded(last.getUploaded()).build());
  }

  private void change(Random random) {
    int uploaded = list().uploadedCount();
    int kind = random.nextInt(10);
    if (kind < 5 || uploaded < 2) {
      roll(1 + random.nextInt(3));
      mark(random.nextBoolean() ? 0 : 1 + random.nextInt(segments.size()));
    } else if (kind < 7) {
      mark(segments.size());
    } else if (kind < 9) {
      int from = random.nextBoolean() ? uploaded - 2 : random.nextInt(uploaded);
      rewrite(from, Math.min(uploaded, from + 1 + random.nextInt(3)));
    } else {
      startOffset =
          Math.min(startOffset + random.nextInt(9), segments.get(uploaded - 1).getFirstOffset());
      segments.removeIf(one -> one.getEndOffset() <= startOffset);
    }
  }

  private SegmentList list() {
    var state = SegmentListState.newBuilder().setVersion(version).setStartOffset(startOffset);
    return new SegmentList(state.addAllSegments(segments).build());
  }

  private static ManifestPages cut(SegmentList list) {
    return new ManifestPages(list, LIMITS);
  }

  private Document write(ManifestPages pages, Set<String> stored) {
    String name = ObjectKeys.manifestName(pages.manifest(), 0);
    pages.write(store, MANIFESTS + name, stored);
    return Documents.list(store, MANIFESTS).stream()
        .filter(one -> one.name().equals(name))
        .findFirst()
        .orElseThrow();
  }

  private List<Document> listedPages() {
    return Documents.list(store, PAGES);
  }

  private Set<String> stored(boolean areRead) {
    return ManifestPages.stored(store, listedPages(), name -> areRead);
  }

  private record Written(Document manifest, SegmentList list) {}

  /** The writer never writes a page twice, and the sweep's own list may be as old as its basis. */
  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3, 4, 5, 6, 7, 8})
  void everyKeptManifestIsReadAsItWasWrittenAndNoOtherPageStays(int seed) {
    Random random = new Random(seed);
    upload(random.nextInt(30));
    adopt();
    Set<String> everWritten = new HashSet<>();
    List<Written> kept = new ArrayList<>();
    for (int step = 0; step < 150; step++) {
      change(random);
      ManifestPages pages = cut(list());
      Document manifest = write(pages, everWritten);
      everWritten.addAll(pages.manifest().getPagesList());
      kept.add(new Written(manifest, list()));
      if (random.nextInt(4) == 0) {
        kept.subList(0, random.nextInt(kept.size())).clear();
        sweep(cut(kept.get(0).list()));
        for (Written one : kept) {
          assertThat(Documents.readManifest(store, one.manifest()).state())
              .isEqualTo(one.list().state());
        }
      }
    }
    upload(4);
    ManifestPages last = cut(list());
    write(last, everWritten);
    sweep(last);

    assertThat(everWritten).hasSizeGreaterThan(last.manifest().getPagesCount());
    assertThat(listedPages()).map(Document::name).hasSameElementsAs(last.manifest().getPagesList());
  }

  private void sweep(ManifestPages basis) {
    basis.garbage(listedPages(), basis).forEach(page -> Documents.delete(store, page));
  }

  @Test
  void aListThatWasSetBackKeepsItsPages() {
    upload(20);
    ManifestPages own = cut(list());
    write(own, Set.of());
    rewrite(0, 20);

    assertThat(cut(list()).garbage(listedPages(), cut(list()))).isNotEmpty();
    assertThat(cut(list()).garbage(listedPages(), own)).isEmpty();
  }

  @Test
  void aShortListStaysWhole() {
    upload(3);
    assertThat(cut(list()).manifest()).isEqualTo(list().state());
  }

  @Test
  void aManifestWithPagesIsNewerThanTheWholeOneOfItsList() {
    for (int more = 0; more < 20; more++) {
      upload(20);
      assertThat(ObjectKeys.manifestName(cut(list()).manifest(), 0))
          .usingComparator(ObjectKeys.BY_AGE)
          .isGreaterThan(ObjectKeys.manifestName(list(), 0));
    }
  }

  @Test
  void everySourceIsInTheManifestItself() {
    upload(100);
    adopt();
    mark(50);
    SegmentListState manifest = cut(list()).manifest();

    assertThat(manifest.getPagesList()).isNotEmpty();
    assertThat(manifest.getSegmentsList()).containsAll(segments.subList(50, 100));
  }

  /** Pages that other brokers have written must keep their names, or a sweep would delete them. */
  @Test
  void theCutsAndTheNamesAreFrozen() {
    upload(12);
    assertThat(cut(list()).manifest().getPagesList())
        .containsExactly("0-1-35-395264610573726053.page", "2-2-22-277185303808115106.page");
  }

  @Test
  void aPageWithoutAnIntactCopyDamagesItsManifestUntilItIsWrittenAgain() {
    upload(100);
    ManifestPages pages = cut(list());
    Document manifest = write(pages, Set.of());
    String name = pages.manifest().getPages(1);

    store.objects.get(PAGES + name)[9] ^= 1;
    assertThat(stored(false)).contains(name);
    assertThat(stored(true)).doesNotContain(name);
    assertThat(Documents.readManifest(store, manifest).state()).isEqualTo(list().state());

    store.delete(PAGES + name + ObjectKeys.COPY);
    assertThat(stored(false)).doesNotContain(name);
    assertThat(Documents.readManifest(store, manifest)).isNull();

    write(pages, stored(false));
    assertThat(stored(true)).hasSameElementsAs(pages.manifest().getPagesList());
    assertThat(Documents.readManifest(store, manifest).state()).isEqualTo(list().state());
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "../marker", "0-1-999999999999-1.page", "0-1-10-1.page"})
  void aManifestThatNamesNoPageCountsAsDamaged(String name) {
    upload(2);
    Documents.write(
        store, MANIFESTS + "1-0-1.manifest", list().state().toBuilder().addPages(name).build());

    assertThat(Documents.readManifest(store, Documents.list(store, MANIFESTS).get(0))).isNull();
  }

  /** Its listings show no folders. */
  private static final class MemoryStore implements ObjectStore {
    final NavigableMap<String, byte[]> objects = new TreeMap<>();

    @Override
    public void put(String key, Content content) {
      try (InputStream in = content.open()) {
        objects.put(key, in.readAllBytes());
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    @Override
    public byte[] get(String key, long position, int length) {
      if (!objects.containsKey(key)) {
        throw ObjectStoreException.notFound(key);
      }
      return Arrays.copyOfRange(objects.get(key), (int) position, (int) position + length);
    }

    @Override
    public void copy(String fromKey, String toKey) {
      objects.put(toKey, objects.get(fromKey).clone());
    }

    @Override
    public List<Item> list(String folder) {
      return objects.subMap(folder, folder + Character.MAX_VALUE).entrySet().stream()
          .map(one -> new Item(one.getKey().substring(folder.length()), one.getValue().length, 0))
          .toList();
    }

    @Override
    public void delete(String key) {
      objects.remove(key);
    }
  }
}
