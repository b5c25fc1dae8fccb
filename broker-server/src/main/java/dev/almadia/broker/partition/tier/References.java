// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.tier;

import com.google.common.collect.Lists;
import dev.almadia.broker.config.ObjectStoreConfig;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.broker.metadata.core.topics.TopicTiering;
import dev.almadia.broker.metadata.core.topics.TopicTiering.Source;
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
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Finds the objects of this cluster that restored partitions still read. Those partitions may be in
 * any cluster of the store, may be deleted and still restorable, and may have got a reference
 * through other restores. Any thread; calls block.
 *
 * <p>A restored partition writes its first manifest when it has adopted all segments, and then only
 * loses references. So its oldest manifest has them all, and an old answer is safe.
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
  }

  private record Restored(Source partition, Source source) {}

  private record Known<T>(T value, Deadline until) {}

  private final BrokerContext broker;
  private final long knownMs;

  /** The keys that each restored partition reads here. An empty set stays true. */
  private final Map<Source, Known<Set<String>>> reads = new ConcurrentHashMap<>();

  private volatile @Nullable Known<List<Restored>> inCatalogs;

  References(BrokerContext broker, ObjectStoreConfig config) {
    this.broker = broker;
    this.knownMs = config.manifestMs();
  }

  /** The last listing may have been of another store. */
  void forgetCatalogs() {
    inCatalogs = null;
  }

  /** Call it after a barrier of the metadata. */
  public Needed read(ObjectStore store) {
    MetadataImage image = broker.image();
    ObjectKeys own = new ObjectKeys(image.clusterId());
    Set<Restored> all = new LinkedHashSet<>(inCatalogs(store));
    for (PartitionOfTopic placed : image.partitionsByRaftGroup().values()) {
      Source source =
          TopicTiering.sourceOf(placed.topic().config(), placed.partition().partition());
      if (source != null) {
        all.add(
            new Restored(new Source(own.clusterId(), placed.partition().raftGroupId()), source));
      }
    }
    reads.keySet().retainAll(all.stream().map(Restored::partition).collect(Collectors.toSet()));
    Needed needed = new Needed(new HashSet<>(), new HashSet<>());
    for (Restored restored : all) {
      Set<String> keys = knownKeysOf(store, restored.partition(), own);
      if (keys == null) {
        // It may yet adopt any manifest of its source.
        Source source = restored.source();
        needed.folders().add(new ObjectKeys(source.clusterId()).folder(source.raftGroupId()));
        keys = Objects.requireNonNullElse(keysOf(store, source, own), Set.of());
      }
      needed.keys().addAll(keys);
    }
    return needed;
  }

  private @Nullable Set<String> knownKeysOf(ObjectStore store, Source partition, ObjectKeys own) {
    Known<Set<String>> known = reads.get(partition);
    if (known != null && (known.value().isEmpty() || !known.until().isExpired())) {
      return known.value();
    }
    Set<String> keys = keysOf(store, partition, own);
    if (keys != null) {
      reads.put(partition, new Known<>(keys, broker.deadlineAfter(knownMs)));
    }
    return keys;
  }

  /** Null if the partition has no intact manifest. */
  private static @Nullable Set<String> keysOf(ObjectStore store, Source partition, ObjectKeys own) {
    String folder = new ObjectKeys(partition.clusterId()).manifests(partition.raftGroupId());
    for (Document manifest : Documents.list(store, folder)) {
      SegmentListState list = Documents.readKnownFields(store, manifest, SegmentListState.parser());
      if (list != null) {
        return list.getSegmentsList().stream()
            .map(Segment::getSource)
            .filter(key -> key.startsWith(own.top()))
            .collect(Collectors.toSet());
      }
    }
    return null;
  }

  /**
   * A catalog names a new restore long before an object that it has adopted is old enough to go.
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
