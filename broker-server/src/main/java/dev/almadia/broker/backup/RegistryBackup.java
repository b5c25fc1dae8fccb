// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.backup;

import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.partition.core.segment.ObjectKeys;
import dev.almadia.broker.partition.tier.Bucket;
import dev.almadia.broker.partition.tier.Document;
import dev.almadia.broker.partition.tier.Documents;
import dev.almadia.broker.partition.tier.ObjectRequests.Lane;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.schema.SchemaLog;
import dev.almadia.broker.schema.core.LogState;
import dev.almadia.broker.schema.core.RegistryCopy.Purpose;
import dev.almadia.internal.v1.Catalog;
import dev.almadia.internal.v1.SavedRegistry;
import dev.almadia.internal.v1.SchemaLogPosition;
import io.grpc.Deadline;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the schema registry in the object store, for one term of a metadata leader. A catalog names
 * the object, which is written before it. After an unsafe recovery, the saved registry is loaded
 * before another replaces it. {@link Catalogs} runs the steps, one at a time, and {@link #sweep}
 * beside them.
 */
final class RegistryBackup {
  private static final Logger LOG = LoggerFactory.getLogger(RegistryBackup.class);

  private final BrokerContext broker;
  private final Bucket bucket;
  private final SchemaLog log;
  private final ObjectKeys keys;

  /** When the next write may start: twice per manifest interval, since an object may be large. */
  private Deadline writeDue;

  private volatile Deadline checkDue;

  /** The name of an object that must be written again. */
  private volatile String damaged = "";

  /** The name of the object that was loaded after a recovery. */
  private String loaded = "";

  RegistryBackup(BrokerContext broker, Bucket bucket, SchemaLog log) {
    this.broker = broker;
    this.bucket = bucket;
    this.log = log;
    this.keys = bucket.keys();
    this.writeDue = broker.deadlineAfter(0);
    this.checkDue = writeDue;
  }

  /** Whether {@link #recover} or {@link #write} has work. */
  boolean isDue(Catalog saved) {
    return needsLoad(saved, log.knownState()) || toSave(saved) != null;
  }

  /** The state that the next catalog should name; null if the saved one stays. */
  @Nullable LogState toSave(Catalog saved) {
    LogState known = log.knownState();
    SavedRegistry last = saved.getRegistry();
    if (known == null
        || known.lastMark().getRandom().isEmpty()
        || !writeDue.isExpired()
        || needsLoad(saved, known)) {
      return null;
    }
    // Only a newer state is saved, because a new leader may lag behind what its predecessor has
    // saved.
    boolean isWanted =
        known.lastMark().getRandom().equals(last.getMark())
            ? last.getName().equals(damaged)
            : LogState.BY_AGE.compare(known.position(), last.getPosition()) > 0;
    return isWanted ? known : null;
  }

  /** Writes the object for the catalog with this term, number and epoch. */
  CompletableFuture<SavedRegistry> write(LogState state, long term, long number, int epoch) {
    String name = ObjectKeys.registryName(term, number, epoch, state.position().getOffset());
    writeDue = broker.deadlineAfter(bucket.config().manifestMs() / 2);
    return bucket
        .call(
            Lane.UPKEEP,
            store -> RegistryObjects.write(store, keys.registries() + name, state.registry()))
        .thenApply(bytes ->
            SavedRegistry.newBuilder()
                .setName(name)
                .setBytes(bytes)
                .setPosition(state.position())
                .setMark(state.lastMark().getRandom())
                .build());
  }

  private boolean needsLoad(Catalog saved, @Nullable LogState known) {
    SavedRegistry last = saved.getRegistry();
    if (known == null || !saved.hasRegistry() || last.getName().equals(loaded)) {
      return false;
    }
    SchemaLogPosition now = known.position();
    SchemaLogPosition then = last.getPosition();
    return now.getGroupId() == then.getGroupId()
        ? LogState.mayHaveLostRecords(then.getTerm(), now.getTerm())
            && !known.lastMark().getRandom().equals(last.getMark())
        : now.getGroupId() > then.getGroupId();
  }

  /** Loads what an unsafe recovery has lost. Never fails: the catalog must not wait for it. */
  CompletableFuture<Ok> recover(Catalog saved) {
    LogState known = log.knownState();
    if (known == null || !needsLoad(saved, known)) {
      return CompletableFuture.completedFuture(Ok.OK);
    }
    return bucket
        .call(
            Lane.UPKEEP,
            store ->
                Optional.ofNullable(
                    RegistryObjects.find(store, keys, saved, loss -> LOG.warn("{}", loss))))
        .thenCompose(found ->
            found
                .map(key -> load(key, saved.getRegistry().getPosition(), known.position()))
                .orElse(CompletableFuture.completedFuture(Ok.OK)))
        .handle((ok, thrown) -> {
          if (thrown == null) {
            loaded = saved.getRegistry().getName();
          } else {
            LOG.warn("the saved schemas are not loaded yet: {}", Async.errorOf(thrown).message());
          }
          return Ok.OK;
        });
  }

  /**
   * Loads the saved rows if the log has lost any. Otherwise a load would revive deleted versions.
   */
  private CompletableFuture<Ok> load(String key, SchemaLogPosition then, SchemaLogPosition now) {
    var source =
        new RegistryLoad.Source(
            key,
            position ->
                bucket.call(Lane.UPKEEP, store -> RegistryObjects.frame(store, key, position)));
    boolean isShorter = now.getGroupId() != then.getGroupId() || now.getOffset() < then.getOffset();
    return new RegistryLoad(broker, log, source, Purpose.RECOVERY, true)
        .run()
        .thenCompose(plan ->
            isShorter || plan.newSchemas() > 0
                ? new RegistryLoad(broker, log, source, Purpose.RECOVERY, false)
                    .run()
                    .thenApply(done -> logged(key, done))
                : CompletableFuture.completedFuture(Ok.OK));
  }

  private static Ok logged(String key, RegistryLoad done) {
    LOG.warn("unsafe: loaded {} lost schemas from {}", done.newSchemas(), key);
    for (RegistryLoad.Sentences left : List.of(done.taken, done.differences)) {
      if (!left.isEmpty()) {
        LOG.warn("unsafe: the schema registry differs from the saved one: {}", left.text());
      }
    }
    return Ok.OK;
  }

  /**
   * Checks the sizes of the catalog's object.
   *
   * @param saved is intact in the store
   */
  void inspect(CatalogShelf.Found found, Catalog saved) {
    if (withBothCopies(found, saved.getRegistry()) == null) {
      damaged = saved.getRegistry().getName();
    }
  }

  /** The object in a listing; null unless both copies have the right size. */
  private static @Nullable Document withBothCopies(CatalogShelf.Found found, SavedRegistry last) {
    return found.registries().stream()
        .filter(one -> one.name().equals(last.getName()))
        .filter(one ->
            one.copies().stream().filter(copy -> copy.bytes() == last.getBytes()).count() >= 2)
        .findFirst()
        .orElse(null);
  }

  /**
   * Once in {@code object-keep-ms}, reads both copies of the catalog's object, and then deletes the
   * objects that it has replaced.
   *
   * @param saved is intact in the store
   */
  CompletableFuture<Ok> sweep(CatalogShelf.Found found, Catalog saved) {
    SavedRegistry last = saved.getRegistry();
    Document named = withBothCopies(found, last);
    if (named == null || !checkDue.isExpired()) {
      return CompletableFuture.completedFuture(Ok.OK);
    }
    List<Document> old = found.foreignCount() > 0 ? List.of() : replaced(found.registries(), named);
    return bucket
        .call(
            Lane.SWEEPS,
            store -> {
              boolean isIntact = RegistryObjects.isIntact(store, named.key());
              if (isIntact) {
                old.forEach(one -> Documents.delete(store, one));
              }
              return isIntact;
            })
        .thenApply(isIntact -> {
          if (!isIntact) {
            damaged = last.getName();
          }
          checkDue = broker.deadlineAfter(bucket.config().keepMs());
          return Ok.OK;
        });
  }

  /**
   * The objects that may be deleted. Their successor is {@code object-keep-ms} old, so a restore
   * that reads one has had time to end.
   */
  private List<Document> replaced(List<Document> own, Document named) {
    long keepMs = bucket.config().keepMs();
    long oldMs = broker.agingMillis(keepMs) - keepMs;
    int kept = own.indexOf(named);
    while (kept > 0 && own.get(kept).writtenMs() > oldMs) {
      kept--;
    }
    return own.subList(0, kept);
  }
}
