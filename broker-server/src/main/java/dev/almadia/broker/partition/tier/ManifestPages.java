// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.tier;

import com.google.common.hash.Hashing;
import dev.almadia.broker.partition.core.segment.ObjectKeys;
import dev.almadia.broker.partition.core.segment.PageName;
import dev.almadia.broker.partition.core.segment.SegmentLimits;
import dev.almadia.broker.partition.core.segment.SegmentList;
import dev.almadia.broker.partition.core.segment.TieringRules;
import dev.almadia.internal.v1.Segment;
import dev.almadia.internal.v1.SegmentListState;
import dev.almadia.storage.objects.ObjectStore;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A list, cut into pages. A manifest names the pages and holds only the other segments, so it stays
 * small however long the list grows. Immutable; calls with a store block.
 *
 * <p>A page has the segments between two <i>cuts</i>, and a hash of the offset says where those
 * are. So a page changes only if one of its own segments is replaced or trimmed, and then no later
 * list has it again. The sweep relies on that, so another rule for cuts needs a feature level.
 */
public final class ManifestPages {
  /** The segments between each two cuts, as they are once the partition's folder has them all. */
  private final Map<String, SegmentListState> pages = new HashMap<>();

  private final SegmentListState manifest;

  /** Cuts a list. A short one stays whole. */
  public ManifestPages(SegmentList list, SegmentLimits limits) {
    boolean names = list.uploadedCount() >= limits.mergedMax();
    SegmentListState.Builder rest = list.state().toBuilder().clearSegments();
    List<Segment> run = new ArrayList<>();
    for (Segment segment : list.segments()) {
      run.add(segment);
      if (isCut(segment.getEndOffset(), limits)) {
        String name = isCut(run.get(0).getFirstOffset(), limits) ? add(run) : null;
        // A segment with a source stays in the manifest, because References reads no pages, and
        // the source's cluster may have a version that knows none.
        if (names && name != null && run.stream().noneMatch(TieringRules::isUnmarked)) {
          rest.addPages(name);
        } else {
          rest.addAllSegments(run);
        }
        run.clear();
      }
    }
    this.manifest = rest.addAllSegments(run).build();
  }

  /** One offset in {@code mergedMax} is a cut, so a page has that many segments on average. */
  public static boolean isCut(long offset, SegmentLimits limits) {
    return offset == 0 || Hashing.murmur3_128().hashLong(offset).asLong() % limits.mergedMax() == 0;
  }

  private String add(List<Segment> run) {
    SegmentListState.Builder marked = SegmentListState.newBuilder();
    run.forEach(one -> marked.addSegments(one.toBuilder().setUploaded(true).clearSource()));
    SegmentListState page = marked.build();
    String name = PageName.of(page, Documents.checked(page)).toString();
    pages.put(name, page);
    return name;
  }

  /** What the list's manifest holds. Without pages, that is the list's own state. */
  public SegmentListState manifest() {
    return manifest;
  }

  /** The content of a page, if this list has it. */
  public @Nullable SegmentListState page(String name) {
    return pages.get(name);
  }

  /**
   * Writes the pages that the store lacks, and then the manifest.
   *
   * @param stored the pages of which the store has both copies
   */
  public void write(ObjectStore store, String manifestKey, Set<String> stored) {
    String folder = ObjectKeys.pagesBeside(ObjectKeys.folderOf(manifestKey));
    for (String name : manifest.getPagesList()) {
      if (!stored.contains(name)) {
        Documents.write(store, folder + name, Objects.requireNonNull(pages.get(name)));
      }
    }
    Documents.write(store, manifestKey, manifest);
  }

  /**
   * The listed pages of which the store has both copies. Their sizes decide, unless they are read.
   */
  public static Set<String> stored(
      ObjectStore store, List<Document> listed, Predicate<PageName> isRead) {
    return listed.stream()
        .filter(page -> {
          PageName name = PageName.parse(page.name());
          return name != null
              && page.copies().stream().filter(copy -> copy.bytes() == name.bytes()).count()
                  == Documents.COPIES
              && (!isRead.test(name)
                  || Documents.intactCopies(store, page).size() == Documents.COPIES);
        })
        .map(Document::name)
        .collect(Collectors.toSet());
  }

  /**
   * Selects the pages that neither this list nor any later one has. If a later list has a page
   * whose segments were all listed before this version, then this list has that page too.
   *
   * @param own the leader's list, which is spared too: an unsafe recovery may have set it back
   */
  public List<Document> garbage(List<Document> listed, ManifestPages own) {
    return listed.stream()
        .filter(page -> !pages.containsKey(page.name()) && !own.pages.containsKey(page.name()))
        .filter(page -> !isAhead(page, manifest.getVersion()))
        .toList();
  }

  /** Whether a page has a segment that was listed after this version of a list. */
  public static boolean isAhead(Document page, long version) {
    PageName name = PageName.parse(page.name());
    return name == null || name.version() >= version;
  }

  /** Reads a page that a manifest names; null if no copy is intact. */
  static @Nullable SegmentListState read(ObjectStore store, Document manifest, String name) {
    PageName parsed = PageName.parse(name);
    if (parsed == null) {
      return null;
    }
    List<ObjectStore.Item> copies =
        List.of(
            new ObjectStore.Item(name, parsed.bytes(), 0),
            new ObjectStore.Item(name + ObjectKeys.COPY, parsed.bytes(), 0));
    Document page = new Document(ObjectKeys.pagesBeside(manifest.folder()), name, copies, false);
    return Documents.read(store, page, SegmentListState.parser());
  }

  /** The whole list of a manifest; null if a page is lost, or if the list is malformed. */
  public static @Nullable SegmentList join(
      SegmentListState manifest, Function<String, @Nullable SegmentListState> pages) {
    List<Segment> segments = new ArrayList<>(manifest.getSegmentsList());
    for (String name : manifest.getPagesList().stream().distinct().toList()) {
      SegmentListState page = pages.apply(name);
      if (page == null) {
        return null;
      }
      segments.addAll(page.getSegmentsList());
    }
    if (manifest.getPagesCount() > 0) {
      segments.sort(Comparator.comparingLong(Segment::getFirstOffset));
    }
    SegmentListState whole =
        manifest.toBuilder().clearPages().clearSegments().addAllSegments(segments).build();
    return SegmentList.isWellFormed(whole) ? new SegmentList(whole) : null;
  }
}
