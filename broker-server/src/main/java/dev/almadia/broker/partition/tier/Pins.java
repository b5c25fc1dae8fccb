// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.tier;

import com.google.common.base.Splitter;
import com.google.common.hash.Hasher;
import com.google.common.hash.Hashing;
import dev.almadia.broker.core.Lineage;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.broker.metadata.core.topics.TopicTiering;
import dev.almadia.broker.partition.core.segment.DocumentName;
import dev.almadia.broker.partition.core.segment.ObjectKeys;
import dev.almadia.broker.partition.core.segment.SegmentList;
import dev.almadia.broker.partition.core.segment.TieringRules.Manifest;
import dev.almadia.internal.v1.SegmentListState;
import dev.almadia.storage.objects.ObjectStore;
import dev.almadia.storage.objects.ObjectStoreException;
import dev.almadia.v1.RestoreSource;
import dev.almadia.v1.TopicConfig;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Fixes which lists the partitions of a restored topic adopt, so that no later write to the source
 * changes them. Immutable; calls with a store block.
 *
 * <p>The topic's source names each manifest. A rebuilt list is saved as a manifest first, in {@code
 * OWN_CLUSTER/restores/SOURCE_CLUSTER/ID/GROUP/manifests/}.
 */
public final class Pins {
  private static final String RESTORES = "restores/";
  private static final int ID_CHARS = 16;

  /** What a plan keeps of a partition. Only a rebuilt list stays in memory. */
  public record Pin(long raftGroupId, String key, @Nullable SegmentList rebuilt) {
    public static Pin of(SavedPartition saved) {
      Manifest manifest = saved.manifest();
      return new Pin(
          manifest.raftGroupId(), manifest.key(), saved.isRebuilt() ? manifest.list() : null);
    }
  }

  private final ObjectKeys source;
  private final List<Pin> pins;

  /** Where lists are saved. The same lists get the same folder. */
  private final ObjectKeys folder;

  /**
   * Writes nothing yet.
   *
   * @param pins by partition
   */
  public Pins(ObjectKeys own, String sourceId, List<Pin> pins) {
    this.source = new ObjectKeys(sourceId);
    this.pins = pins;
    Hasher id = Hashing.sha256().newHasher();
    for (Pin pin : pins) {
      id.putLong(pin.raftGroupId).putString(pin.key, StandardCharsets.UTF_8);
      if (pin.rebuilt != null) {
        id.putBytes(pin.rebuilt.state().toByteArray());
      }
    }
    this.folder =
        new ObjectKeys(
            own.top() + RESTORES + source.top() + id.hash().toString().substring(0, ID_CHARS));
  }

  /**
   * The cluster that has uploaded the records. A source from before version 0.4.0 may name a folder
   * of saved lists as its cluster.
   */
  public static String clusterOf(String sourceId) {
    List<String> names = Splitter.on('/').splitToList(sourceId);
    return names.get(Math.max(0, names.size() - 2));
  }

  /** The source for the topic's settings. It is valid after {@link #save}. */
  public RestoreSource source(int history) {
    RestoreSource.Builder from =
        RestoreSource.newBuilder().setClusterId(source.clusterId()).setHistory(history);
    for (Pin pin : pins) {
      from.addGroupIds(pin.raftGroupId);
      from.addManifests(
          pin.rebuilt == null
              ? pin.key.substring(pin.key.lastIndexOf('/') + 1)
              : keyOf(pin, portable(pin, pin.rebuilt)));
    }
    return from.build();
  }

  /** Whether {@link #save} writes anything. */
  public boolean needsSaving() {
    return pins.stream().anyMatch(pin -> pin.rebuilt != null);
  }

  /** Writes the lists that no manifest of the source can stand for. */
  public void save(ObjectStore store) {
    for (Pin pin : pins) {
      if (pin.rebuilt != null) {
        SegmentList saved = portable(pin, pin.rebuilt);
        Documents.write(store, keyOf(pin, saved), saved.state());
      }
    }
  }

  /** A list that names its objects by their whole keys. */
  private SegmentList portable(Pin pin, SegmentList list) {
    SegmentListState.Builder state = list.state().toBuilder().clearLineage().clearRestore();
    for (int number = 0; number < list.uploadedCount(); number++) {
      state
          .getSegmentsBuilder(number)
          .setSource(source.objectOf(pin.raftGroupId, list.segments().get(number)));
    }
    // The version is at least 1, because an empty document would count as damaged.
    return new SegmentList(state.setVersion(Math.max(1, list.version())).build());
  }

  private String keyOf(Pin pin, SegmentList list) {
    return folder.manifests(pin.raftGroupId) + ObjectKeys.manifestName(list, Lineage.NONE);
  }

  /**
   * The manifest that a restored partition adopts.
   *
   * @param begun the key of the manifest if its adoption has begun; otherwise empty
   */
  public static Manifest adopted(
      ObjectStore store, Supplier<MetadataImage> image, PartitionOfTopic placed, String begun) {
    TopicConfig config = placed.topic().config();
    int partition = placed.partition().partition();
    TopicTiering.Source source = Objects.requireNonNull(TopicTiering.sourceOf(config, partition));
    ObjectKeys keys = new ObjectKeys(source.clusterId());
    long raftGroupId = source.raftGroupId();
    RestoreSource from = config.getRestoredFrom();
    if (begun.isEmpty()
        && from.getPartitionsList().stream().anyMatch(one -> one.getPartition() == partition)) {
      return inPlace(
          store, new ObjectKeys(image.get().clusterId()), () -> image.get().catalogs(), source);
    }
    if (!begun.isEmpty() || partition >= from.getManifestsCount()) {
      return Backups.manifest(store, keys, raftGroupId, begun);
    }
    return pinned(store, keys, raftGroupId, from.getManifests(partition));
  }

  /** Chooses the manifest for a restore in place, which has no pin. Its first leader does that. */
  static Manifest inPlace(
      ObjectStore store, ObjectKeys own, Supplier<Lineage> lineage, TopicTiering.Source source) {
    boolean isOwn = source.clusterId().equals(own.clusterId());
    SavedPartition saved =
        SavedCluster.read(store, "source", source.clusterId(), 1, isOwn ? lineage : null)
            .partition(store, source.raftGroupId());
    if (!saved.isRebuilt()) {
      return saved.manifest();
    }
    Pins pins = new Pins(own, source.clusterId(), List.of(Pin.of(saved)));
    pins.save(store);
    return pinned(store, pins.source, source.raftGroupId(), pins.source(1).getManifests(0));
  }

  /**
   * Reads a pinned manifest. If that is swept or lost, it takes a later one of the same history.
   */
  static Manifest pinned(ObjectStore store, ObjectKeys keys, long raftGroupId, String pin) {
    if (pin.isEmpty()) {
      return new Manifest(keys, raftGroupId, "", SegmentList.EMPTY);
    }
    if (pin.contains("/")) {
      return Backups.manifest(store, keys, raftGroupId, pin);
    }
    String folder = keys.manifests(raftGroupId);
    try {
      return Backups.manifest(store, keys, raftGroupId, folder + pin);
    } catch (ObjectStoreException e) {
      if (e.reason() == ObjectStoreException.Reason.UNAVAILABLE) {
        throw e;
      }
      DocumentName name = DocumentName.of(pin);
      List<TimelineHead<SegmentList>> heads =
          new PartitionFolder(store, keys, raftGroupId, bytes -> false)
              .headsOf(Documents.list(store, folder));
      // With several histories nothing is swept, so no later manifest replaces the pinned one.
      TimelineHead.Intact<SegmentList> later = heads.size() == 1 ? heads.get(0).intact() : null;
      if (later == null
          || later.content().version() < name.position()
          || (name.hasEpoch() && !name.isIn(later.lineage()))) {
        throw new ObjectStoreException(
            e.reason(),
            e.getMessage()
                + ", so the restore waits; put it back, or delete the topic and restore it again");
      }
      return new Manifest(keys, raftGroupId, later.document().key(), later.content());
    }
  }
}
