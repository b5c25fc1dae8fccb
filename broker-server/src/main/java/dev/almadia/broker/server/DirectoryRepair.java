// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.server;

import dev.almadia.broker.cluster.membership.RepairNote;
import dev.almadia.broker.metadata.core.MetadataGroupImage;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.broker.metadata.core.MetadataStateMachine;
import dev.almadia.broker.metadata.core.topics.TopicCompaction;
import dev.almadia.broker.metadata.core.topics.TopicNames;
import dev.almadia.broker.partition.log.LocalLosses;
import dev.almadia.broker.routing.BrokerIdentity;
import dev.almadia.broker.server.RepairPlan.Outcome;
import dev.almadia.raft.core.NewerVersionException;
import dev.almadia.raft.core.config.GroupConfig;
import dev.almadia.raft.core.config.ReplicaId;
import dev.almadia.raft.store.NewReplica;
import dev.almadia.raft.store.StoreException;
import dev.almadia.raft.store.StoreException.Reason;
import dev.almadia.storage.DataDirectory;
import dev.almadia.storage.GapFiller;
import dev.almadia.storage.StoreOptions;
import dev.almadia.storage.StoreRepair;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Repairs the data directory of a broker that does not run. It holds the directory's lock until it
 * is closed, and changes no data before {@link #commit}. One thread.
 */
public final class DirectoryRepair implements AutoCloseable {
  private static final long METADATA = MetadataImage.METADATA_GROUP;

  /** Fits the usual limit of a shell. */
  private static final int OPEN_FILES_MAX = 512;

  private final DataDirectory directory;
  private final StoreRepair store;
  private final GapFiller filler;
  private final ReplicaRevival revival;
  private final RepairPlan plan;

  /**
   * The entry that has created the newest replica of the store, and so is committed; 0 if it is in
   * the checkpoint.
   */
  private long creationIndex;

  private DirectoryRepair(DataDirectory directory, StoreRepair store, GapFiller filler) {
    this.directory = directory;
    this.store = store;
    this.filler = filler;
    MetadataImage image = adoptReplicas(directory.brokerId());
    this.revival = new ReplicaRevival(directory, store, image);
    revival.run();
    this.plan = makePlan(image);
  }

  /**
   * Salvages the directory in memory.
   *
   * @param isTrial whether only the plan is wanted
   * @throws StoreException with one line for people; CORRUPT if the damage is beyond repair
   */
  public static DirectoryRepair open(Path path, boolean isTrial) {
    DirectoryRepair first = open(path, isTrial, GapFiller.none());
    Set<Long> cut =
        first.plan.replicas().stream()
            .filter(one ->
                one.outcome() != Outcome.REMOVED && !one.isMetadata() && one.lostEntries() > 0)
            .map(RepairPlan.Replica::raftGroupId)
            .collect(Collectors.toSet());
    if (cut.isEmpty()) {
      return first;
    }
    first.close();
    return open(path, isTrial, new GapFiller(cut, LocalLosses::firstOffsetOf));
  }

  private static DirectoryRepair open(Path path, boolean isTrial, GapFiller filler) {
    DataDirectory directory = null;
    StoreRepair store = null;
    DirectoryRepair repair = null;
    try {
      directory = DataDirectory.openExisting(path);
      store =
          StoreRepair.open(
              directory,
              storeOptions(),
              new StoreRepair.Order(METADATA, damageOfNote(directory), isTrial, filler));
      repair = new DirectoryRepair(directory, store, filler);
      return repair;
    } catch (StoreException e) {
      throw e.reason() == Reason.CORRUPT && directory != null
          ? beyondRepair(e, directory.brokerId())
          : e;
    } catch (NewerVersionException e) {
      throw new StoreException(
          Reason.NEWER_VERSION,
          "a newer version wrote " + e.found() + ": repair it with that version",
          e);
    } finally {
      if (repair == null && store != null) {
        store.close();
      }
      if (repair == null && directory != null) {
        directory.close();
      }
    }
  }

  static StoreOptions storeOptions() {
    return StoreOptions.defaults().withOpenFilesMax(OPEN_FILES_MAX);
  }

  private static StoreException beyondRepair(StoreException damage, int brokerId) {
    return new StoreException(
        Reason.CORRUPT,
        damage.getMessage()
            + "; this cannot be repaired, and no data was changed; move the directory away, start broker "
            + brokerId
            + " on an empty one, and follow 'almadia cluster health'; a single broker needs its backup",
        damage);
  }

  private static @Nullable String damageOfNote(DataDirectory directory) {
    try {
      RepairNote _ = new RepairNote(new DirectoryIdentity(directory));
      return null;
    } catch (StoreException e) {
      if (e.reason() != Reason.CORRUPT) {
        throw e;
      }
      return e.getMessage();
    }
  }

  private MetadataImage readMetadata() {
    MetadataStateMachine metadata = new MetadataStateMachine();
    store.readState(
        state -> {
          if (!metadata.canRestore(state)) {
            throw new StoreException(Reason.CORRUPT, "the metadata's checkpoint cannot be read");
          }
          metadata.restore(state);
        },
        entry -> {
          long newest = store.groups().lastKey();
          boolean isUnknown = metadata.image().partitionOf(newest) == null;
          metadata.apply(entry);
          if (isUnknown && metadata.image().partitionOf(newest) != null) {
            creationIndex = entry.index();
          }
        });
    return metadata.image();
  }

  /**
   * Names the replicas and their peers to the store, which may have lost them. Returns the
   * metadata.
   */
  private MetadataImage adoptReplicas(int self) {
    // The founders serve until the metadata is read.
    store.adopt(
        Map.of(METADATA, replicaOf(ReplicaId.of(self, 0), directory.formedWith().keySet())));
    MetadataImage image = readMetadata();
    Map<Long, NewReplica> replicas = new TreeMap<>();
    MetadataGroupImage metadata = image.metadataGroup();
    if (metadata.isManaged()) {
      replicas.put(
          METADATA, replicaOf(ReplicaId.of(self, metadata.lifeOf(self)), metadata.voters()));
    }
    image
        .partitionsByRaftGroup()
        .forEach((raftGroupId, placed) -> {
          int replicaId = placed.partition().replicaOn(self);
          if (replicaId != 0) {
            replicas.put(raftGroupId, replicaOf(replicaId, placed.partition().target()));
          }
        });
    store.adopt(replicas);
    // Otherwise a recovery would not know the newest partitions.
    store.commitState(creationIndex);
    return image;
  }

  private static NewReplica replicaOf(int replicaId, Collection<Integer> voters) {
    Stream<Integer> peers =
        voters.stream().filter(id -> ReplicaId.broker(id) != ReplicaId.broker(replicaId));
    return new NewReplica(
        replicaId, GroupConfig.ofVoters(Stream.concat(Stream.of(replicaId), peers).toList()));
  }

  private RepairPlan makePlan(MetadataImage image) {
    int self = directory.brokerId();
    BrokerIdentity identity = new DirectoryIdentity(directory);

    StoreRepair.Group metadata = store.groups().get(METADATA);
    boolean isRead = metadata != null && metadata.damage() == null;
    boolean isAlone =
        (metadata == null || !isRead || metadata.isAlone())
            && (isRead || directory.formedWith().size() == 1)
            && !RepairNote.knowsOthers(identity, image);
    String journalDamage = store.journalDamage();
    if (isAlone && image.clusterId().isEmpty() && !directory.clusterId().isEmpty()) {
      throw new StoreException(
          Reason.CORRUPT,
          (journalDamage == null ? "" : journalDamage + "; ")
              + "nothing usable is left of the metadata");
    }
    String damage = damage();
    if (damage.isEmpty()) {
      checkReplicas(image);
      return new RepairPlan(self, "", false, List.of());
    }
    Set<Long> raftGroups = new TreeSet<>(store.groups().keySet());
    raftGroups.add(METADATA);
    image.partitionsByRaftGroup().values().stream()
        .filter(placed -> placed.partition().replicaOn(self) != 0)
        .forEach(placed -> raftGroups.add(placed.partition().raftGroupId()));
    List<RepairPlan.Replica> replicas = new ArrayList<>();
    for (long raftGroupId : raftGroups) {
      RepairPlan.Replica replica = planOf(image, raftGroupId, isAlone);
      if (replica.outcome() == Outcome.REMOVED) {
        store.remove(raftGroupId);
      }
      boolean isTouched =
          journalDamage != null
              || (replica.isMetadata() && store.stateDamage() != null)
              || store.revived().contains(raftGroupId)
              || replica.outcome() == Outcome.REMOVED
              || !store.groups().containsKey(raftGroupId);
      if (isTouched && !image.isDeleted(raftGroupId)) {
        replicas.add(replica);
      }
    }
    if (isAlone) {
      // The metadata has forgotten these deletions, and will use the ids.
      store.destroyed().stream().filter(id -> !image.isDeleted(id)).forEach(store::remove);
    }
    replicas.sort(
        Comparator.comparing((RepairPlan.Replica one) -> !one.isMetadata())
            .thenComparing(one -> TopicNames.isInternal(one.topic()))
            .thenComparing(RepairPlan.Replica::topic)
            .thenComparingInt(RepairPlan.Replica::partition));
    return new RepairPlan(self, damage, journalDamage != null, replicas);
  }

  private String damage() {
    return Objects.requireNonNullElse(
        store.journalDamage(),
        store.stateDamage() == null
            ? revival.damage()
            : "the metadata is damaged: " + store.stateDamage());
  }

  /** Refuses if the journal is intact, but a replica has damage that only its cluster can mend. */
  private void checkReplicas(MetadataImage image) {
    store
        .groups()
        .forEach((raftGroupId, group) -> {
          PartitionOfTopic placed = image.partitionOf(raftGroupId);
          if (group.damage() != null && (placed != null || raftGroupId == METADATA)) {
            throw new StoreException(
                Reason.IO,
                "the journal is intact, but the replica of "
                    + (placed == null ? "the metadata" : placed.resource())
                    + (" is damaged (" + group.damage() + ")")
                    + "; a repair cannot fix that: start the broker, and follow 'almadia cluster health' to its next step");
          }
        });
  }

  private RepairPlan.Replica planOf(MetadataImage image, long raftGroupId, boolean isAlone) {
    PartitionOfTopic placed = image.partitionOf(raftGroupId);
    StoreRepair.Group group =
        store.groups().getOrDefault(raftGroupId, new StoreRepair.Group(0, false, 0, 0, 0, null));
    boolean isOnly =
        placed == null
            ? isAlone || (raftGroupId != METADATA && group.isAlone())
            : placed.partition().hasOnly(placed.partition().replicaOn(directory.brokerId()));
    Outcome outcome;
    if (isAlone && placed == null && raftGroupId != METADATA && !image.isDeleted(raftGroupId)) {
      outcome = Outcome.REMOVED;
    } else if (isOnly) {
      outcome = group.damage() == null ? Outcome.GOES_ON : Outcome.UNUSABLE;
    } else {
      outcome = Outcome.REBUILT;
    }
    long endOffset = outcome == Outcome.REMOVED ? 0 : group.endOffset();
    return new RepairPlan.Replica(
        raftGroupId,
        placed == null ? "" : placed.topic().name(),
        placed == null ? 0 : placed.partition().partition(),
        outcome,
        endOffset,
        group.formerEndOffset() - endOffset,
        group.lostEntries()
            + filler.holes().stream()
                .filter(hole -> hole.groupId() == raftGroupId)
                .mapToLong(hole -> hole.toIndex() - hole.fromIndex() + 1)
                .sum(),
        placed != null && TopicCompaction.isOn(placed.topic().config()),
        filler.gaps(raftGroupId),
        revival.lossOf(raftGroupId));
  }

  public RepairPlan plan() {
    return plan;
  }

  /**
   * Carries the plan out.
   *
   * @return the folder with the damaged files
   * @throws StoreException if it did not finish; it can be repeated
   */
  public Path commit() {
    return store.commit(() -> RepairNote.repaired(new DirectoryIdentity(directory)));
  }

  @Override
  public void close() {
    try {
      store.close();
    } finally {
      directory.close();
    }
  }
}
