// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.tier;

import com.google.common.collect.Lists;
import dev.almadia.broker.config.ObjectStoreConfig;
import dev.almadia.broker.core.Lineage;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.broker.metadata.core.topics.TopicTiering;
import dev.almadia.broker.metadata.core.topics.TopicTiering.Source;
import dev.almadia.broker.partition.core.segment.DocumentName;
import dev.almadia.broker.partition.core.segment.ObjectKeys;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.internal.v1.Catalog;
import dev.almadia.internal.v1.CatalogTopic;
import dev.almadia.internal.v1.Segment;
import dev.almadia.internal.v1.SegmentListState;
import dev.almadia.storage.objects.ObjectStore;
import dev.almadia.storage.objects.ObjectStore.Item;
import io.grpc.Deadline;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds the objects of this cluster that restored partitions still read. Those partitions may be in
 * any cluster of the store, may be deleted and still restorable, and may have got a reference
 * through other restores. Any thread; calls block.
 *
 * <p>A restored partition writes its first manifest when it has adopted all segments, and then only
 * loses references. So an older manifest has all that a later one has, and an old answer is safe.
 * That holds within one history. So a partition of this cluster must also show its own list.
 */
public final class References {
  /** The objects, and the whole folders, that must stay. */
  public record Needed(Set<String> keys, Set<String> folders) {
    public boolean has(String key) {
      return keys.contains(key) || folders.stream().anyMatch(key::startsWith);
    }

    public boolean hasAnyIn(String folder) {
      return folders.contains(folder) || keys.stream().anyMatch(key -> key.startsWith(folder));
    }

    private void add(@Nullable Set<String> more) {
      if (more != null) {
        keys.addAll(more);
      }
    }
  }

  private record Restored(Source partition, Source source) {}

  private record Known<T>(T value, Deadline until) {}

  private final BrokerContext broker;
  private final long knownMs;
  private final long keepMs;

  /** The keys that each restored partition reads here. */
  private final Map<Source, Known<Set<String>>> reads = new ConcurrentHashMap<>();

  private volatile @Nullable Known<List<Restored>> inCatalogs;

  References(BrokerContext broker, ObjectStoreConfig config) {
    this.broker = broker;
    this.knownMs = config.manifestMs();
    this.keepMs = config.keepMs();
  }

  /** Drops the cached restores, because the catalogs may have been read from another store. */
  void forgetCatalogs() {
    inCatalogs = null;
  }

  /**
   * What must stay in a sweep. A reference counts for {@code object-keep-ms} after its copy,
   * because a restore or a reader may still use an older manifest. Call it after a barrier of the
   * metadata.
   *
   * @param listed the sources in the lists of this cluster's restored partitions, by Raft group. An
   *     absent one holds all that it can have adopted
   */
  public Needed read(ObjectStore store, Map<Long, Set<String>> listed) {
    long oldMs = broker.agingMillis(keepMs) - keepMs;
    return read(store, listed, partition -> knownKeysOf(store, partition, oldMs));
  }

  /** What must stay when an operator discards objects: only what is read now. */
  public Needed readNow(ObjectStore store, Map<Long, Set<String>> listed) {
    return read(store, listed, partition -> keysOf(store, partition, Long.MAX_VALUE));
  }

  private Needed read(
      ObjectStore store,
      Map<Long, Set<String>> listed,
      Function<Source, @Nullable Set<String>> keysOfRestored) {
    MetadataImage image = broker.image();
    ObjectKeys own = new ObjectKeys(image.clusterId());
    Set<Restored> all = new LinkedHashSet<>(inCatalogs(store));
    Set<Restored> present = new LinkedHashSet<>();
    for (PartitionOfTopic placed : image.partitionsByRaftGroup().values()) {
      Source source =
          TopicTiering.sourceOf(placed.topic().config(), placed.partition().partition());
      if (source != null) {
        present.add(
            new Restored(new Source(own.clusterId(), placed.partition().raftGroupId()), source));
      }
    }
    all.addAll(present);
    reads.keySet().retainAll(all.stream().map(Restored::partition).collect(Collectors.toSet()));
    Needed needed = new Needed(new HashSet<>(), new HashSet<>());
    for (Restored restored : all) {
      Set<String> saved = keysOfRestored.apply(restored.partition());
      Set<String> inList =
          present.contains(restored) ? listed.get(restored.partition().raftGroupId()) : Set.of();
      if (saved != null && (inList == null || !saved.containsAll(inList))) {
        // The cached keys are dropped: the manifests may be of another history, and the next one
        // may have more references.
        reads.remove(restored.partition());
      }
      if (saved == null || inList == null) {
        // The source's whole folder stays, because the partition may yet adopt any manifest there.
        Source source = restored.source();
        needed.folders().add(new ObjectKeys(source.clusterId()).folder(source.raftGroupId()));
        needed.add(keysOf(store, source, Long.MIN_VALUE));
      }
      needed.add(saved);
      needed.add(inList);
    }
    return needed;
  }

  private @Nullable Set<String> knownKeysOf(ObjectStore store, Source partition, long oldMs) {
    Known<Set<String>> known = reads.get(partition);
    if (known != null && !known.until().isExpired()) {
      return known.value();
    }
    Set<String> keys = keysOf(store, partition, oldMs);
    if (keys != null) {
      reads.put(
          partition, new Known<>(keys, broker.deadlineAfter(keys.isEmpty() ? keepMs : knownMs)));
    }
    return keys;
  }

  /**
   * The references of a folder's manifests, in each history from the newest one of a certain age
   * on.
   *
   * @return null if none of them is intact and shows a restore. Another history may have used the
   *     folder for another partition
   */
  private @Nullable Set<String> keysOf(ObjectStore store, Source partition, long oldMs) {
    List<Document> all =
        Documents.list(
            store, new ObjectKeys(partition.clusterId()).manifests(partition.raftGroupId()));
    List<Document> order =
        Stream.concat(
                Lists.reverse(all).stream().filter(one -> one.writtenMs() <= oldMs),
                all.stream().filter(one -> one.writtenMs() > oldMs))
            .toList();
    String top = new ObjectKeys(broker.image().clusterId()).top();
    Map<Document, Lineage> read = new LinkedHashMap<>();
    Set<String> keys = new HashSet<>();
    boolean isRestored = false;
    for (Document manifest : order) {
      SegmentListState list =
          read.entrySet().stream()
                  .anyMatch(one -> standsFor(one.getKey(), one.getValue(), manifest))
              ? null
              : Documents.readKnownFields(store, manifest, SegmentListState.parser());
      if (list != null) {
        read.put(manifest, new Lineage(list.getLineage()));
        isRestored |= list.hasRestore();
        list.getSegmentsList().stream()
            .map(Segment::getSource)
            .filter(key -> key.startsWith(top))
            .forEach(keys::add);
      }
    }
    return isRestored || !keys.isEmpty() ? keys : null;
  }

  /** Whether a manifest that was read is of the same history as another. */
  private static boolean standsFor(Document read, Lineage lineage, Document other) {
    DocumentName name = other.parsed();
    return name.hasEpoch()
        ? name.isIn(lineage) || name.epoch() == read.parsed().epoch()
        : other.isNoted() == read.isNoted();
  }

  /**
   * The restored partitions in the newest catalogs of all clusters. The result may be cached,
   * because a catalog names a new restore long before an adopted object is old enough to be swept.
   */
  private List<Restored> inCatalogs(ObjectStore store) {
    Known<List<Restored>> known = inCatalogs;
    if (known != null && !known.until().isExpired()) {
      return known.value();
    }
    Deadline until = broker.deadlineAfter(knownMs);
    List<Restored> found = new ArrayList<>();
    for (Item item : store.list("")) {
      String clusterId = item.name().replace("/", "");
      if (item.name().endsWith("/") && ObjectKeys.isClusterId(clusterId)) {
        newestCatalog(store, clusterId)
            .getTopicsList()
            .forEach(topic -> add(clusterId, topic, found));
      }
    }
    inCatalogs = new Known<>(found, until);
    return found;
  }

  private static Catalog newestCatalog(ObjectStore store, String clusterId) {
    return Lists.reverse(Documents.list(store, new ObjectKeys(clusterId).catalogs())).stream()
        .map(document -> Documents.readKnownFields(store, document, Catalog.parser()))
        .filter(Objects::nonNull)
        .findFirst()
        .orElse(Catalog.getDefaultInstance());
  }

  private static void add(String clusterId, CatalogTopic topic, List<Restored> found) {
    for (int partition = 0; partition < topic.getGroupIdsCount(); partition++) {
      Source source = TopicTiering.sourceOf(topic.getTopic().getConfig(), partition);
      if (source != null) {
        found.add(new Restored(new Source(clusterId, topic.getGroupIds(partition)), source));
      }
    }
  }
}
