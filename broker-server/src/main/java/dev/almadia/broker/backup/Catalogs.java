// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.backup;

import com.google.common.collect.Lists;
import dev.almadia.broker.cluster.ControlContext;
import dev.almadia.broker.config.ObjectStoreConfig;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Lineage;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.topics.TopicTiering;
import dev.almadia.broker.metrics.Defects;
import dev.almadia.broker.partition.core.segment.ObjectKeys;
import dev.almadia.broker.partition.segment.ListedSources;
import dev.almadia.broker.partition.tier.Bucket;
import dev.almadia.broker.partition.tier.Document;
import dev.almadia.broker.partition.tier.Documents;
import dev.almadia.broker.partition.tier.ObjectRequests.Lane;
import dev.almadia.broker.partition.tier.StoreMarker;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.LeaderReads;
import dev.almadia.broker.routing.Loop;
import dev.almadia.broker.routing.MetadataDuty;
import dev.almadia.broker.routing.Retryable;
import dev.almadia.broker.schema.SchemaLog;
import dev.almadia.broker.schema.core.LogState;
import dev.almadia.broker.transport.grpc.Statuses;
import dev.almadia.internal.v1.Catalog;
import dev.almadia.internal.v1.CatalogReport;
import dev.almadia.internal.v1.DiscardObjectsResponse;
import dev.almadia.internal.v1.MetadataCommand;
import dev.almadia.internal.v1.RecordCatalog;
import dev.almadia.storage.objects.ObjectStore;
import io.grpc.Deadline;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Saves the topics, access rules, schemas and consumer offsets in the object store, and keeps the
 * newest catalog and the marker intact. Only the metadata leader does it, and only once the cluster
 * uses the store. One turn at a time, on any thread. The sweep runs beside the turns, and the
 * report is made when it is asked for, so neither a long deletion nor a hanging request hides a
 * stale backup.
 */
public final class Catalogs {
  private static final Logger LOG = LoggerFactory.getLogger(Catalogs.class);
  private static final long TURN_MS_MIN = 1000;

  /**
   * Changed topics are saved this many times as often as manifests: after ten seconds by default.
   */
  private static final int TURNS_PER_MANIFEST = 6;

  private final ControlContext broker;
  private final Bucket bucket;
  private final ListedSources sources;
  private final CatalogContent content;
  private final SchemaLog schemas;
  private final ObjectStoreConfig config;
  private final MetadataDuty<Term> duty;

  public Catalogs(
      ControlContext broker,
      Bucket bucket,
      ListedSources sources,
      BackupServices.Contents contents) {
    this.sources = sources;
    this.schemas = contents.schemas();
    this.broker = broker;
    this.bucket = bucket;
    this.config = bucket.config();
    this.content = new CatalogContent(broker, contents.groups(), contents.queues(), config);
    long pauseMs = Math.max(TURN_MS_MIN, config.manifestMs() / TURNS_PER_MANIFEST);
    this.duty = new MetadataDuty<>("the catalog's turn", broker, pauseMs, new Terms());
  }

  /** Begins to take turns, until the broker ends. */
  public void start() {
    bucket.setCatalogReports(this::report);
    duty.start();
  }

  /** Deletes the catalogs and folders of other histories. It fails unless this broker leads. */
  public CompletableFuture<DiscardObjectsResponse> discard() {
    Term term = duty.current();
    return term == null
        ? Async.refused(LeaderReads.noLeader(broker, MetadataImage.METADATA_GROUP))
        : term.shelf
            .discard()
            .thenApply(response -> {
              term.foreignCount = response.getKept();
              return response;
            });
  }

  /**
   * The problem to report for a turn or a sweep; empty if it has none. It logs only failures that
   * the bucket and the loop do not log.
   */
  private String problemOf(@Nullable Throwable thrown) {
    if (thrown == null) {
      return "";
    }
    Throwable cause = Statuses.unwrap(thrown);
    if (cause instanceof BrokerException e) {
      // A change of leaders is no problem of the store.
      return Retryable.isOfObjectStore(e.error()) ? String.valueOf(e.getMessage()) : "";
    }
    if (Defects.isExpected(cause) && !broker.isStopping()) {
      LOG.warn("the metadata backup is not saved or swept: {}", cause.toString());
    }
    return String.valueOf(cause.getMessage());
  }

  private CatalogReport report() {
    Term term = duty.current();
    return term == null
        ? CatalogReport.getDefaultInstance()
        : CatalogReport.newBuilder()
            .setProblem(term.problem.isEmpty() ? term.sweepProblem : term.problem)
            .setBackupAgeMs(term.age.measureMs(broker.image(), broker.nanoTime()))
            .setForeignObjects(term.foreignCount)
            .build();
  }

  private final class Terms implements MetadataDuty.Owner<Term> {
    @Override
    public Term open(long term) {
      return new Term(term);
    }

    @Override
    public CompletableFuture<?> turn(Term term) {
      // The turn starts inside a future, so that the report also shows what it throws at once.
      return Loop.DONE
          .thenCompose(begun -> term.turn())
          .whenComplete((ok, thrown) -> term.problem = problemOf(thrown));
    }
  }

  private final class Term {
    private final long number;
    private final ObjectKeys keys = bucket.keys();
    private final CatalogShelf shelf;
    private final RegistryBackup registry = new RegistryBackup(broker, bucket, schemas);

    /** The newest intact catalog of this history; null until the store was inspected. */
    private @Nullable Catalog saved;

    /** A catalog must be written even if nothing has changed. */
    private boolean isDue;

    private int epoch = Lineage.NONE;
    private long written;
    private long revision;
    private int markerLosses;
    private Deadline offsetsDue = broker.deadlineAfter(0);
    private Deadline inspectionDue = broker.deadlineAfter(0);
    private final CatalogAge age = new CatalogAge();

    /** The last sweep. The next one begins only when it is done. */
    private CompletableFuture<?> sweeping = Loop.DONE;

    // The sweep, the reports and an operator's discard use these too.
    private volatile Deadline sweepDue = broker.deadlineAfter(0);
    private volatile String problem = "";
    private volatile String sweepProblem = "";
    private volatile int foreignCount;

    Term(long number) {
      this.number = number;
      this.shelf = new CatalogShelf(broker, bucket, sources, number);
    }

    CompletableFuture<Ok> turn() {
      MetadataImage image = broker.image();
      boolean isInspectionDue = inspectionDue.isExpired() || markerLosses != bucket.markerLosses();
      boolean hasChanges =
          isDue || image.revision() != revision || (saved != null && registry.isDue(saved));
      if (!hasChanges && !offsetsDue.isExpired() && !isInspectionDue) {
        return CompletableFuture.completedFuture(Ok.OK);
      }
      if (saved == null && !hasTieredTopic(image)) {
        return startIfMarked(image);
      }
      return saved == null || isInspectionDue ? inspect() : save();
    }

    /**
     * Inspects the store only if it has the marker: a cluster without tiering may have no store.
     */
    private CompletableFuture<Ok> startIfMarked(MetadataImage image) {
      return bucket
          .callUnchecked(Lane.UPKEEP, store -> StoreMarker.isIn(store, keys))
          .thenCompose(isMarked -> {
            if (isMarked) {
              return inspect();
            }
            revision = image.revision();
            offsetsDue = broker.deadlineAfter(config.catalogMs());
            inspectionDue = offsetsDue;
            return CompletableFuture.completedFuture(Ok.OK);
          });
    }

    private static boolean hasTieredTopic(MetadataImage image) {
      return image.topics().values().stream()
          .anyMatch(topic -> TopicTiering.wasEverOn(topic.config()));
    }

    /** Checks the newest catalog, saves a new one if need be, and starts a sweep. */
    private CompletableFuture<Ok> inspect() {
      int losses = bucket.markerLosses();
      return shelf
          .inspect()
          .thenCompose(found ->
              bucket
                  .call(Lane.UPKEEP, store -> newestIntact(store, found.own()))
                  .thenCompose(newest -> {
                    take(found, newest);
                    markerLosses = losses;
                    inspectionDue = broker.deadlineAfter(config.catalogMs());
                    registry.inspect(found, newest.catalog());
                    return save().thenApply(ok -> startSweep(found, newest.catalog()));
                  }));
    }

    /** The newest catalog that can be read, and whether there is no later one that cannot. */
    private record Newest(Catalog catalog, boolean isLast) {}

    private Newest newestIntact(ObjectStore store, List<Document> own) {
      boolean isLast = true;
      for (Document document : Lists.reverse(own)) {
        boolean _ = Documents.repair(store, document);
        Catalog catalog = Documents.read(store, document, Catalog.parser());
        if (catalog != null) {
          return new Newest(catalog, isLast);
        }
        isLast = false;
      }
      return new Newest(Catalog.getDefaultInstance(), isLast);
    }

    private void take(CatalogShelf.Found found, Newest newest) {
      Catalog before = saved;
      boolean isLost =
          !newest.isLast()
              || (before != null && before.getTimeMs() != newest.catalog().getTimeMs());
      // A new catalog is due after a loss, in a new term, and when another history first shows:
      // that one learns of this history only by a catalog that it does not know.
      isDue |= isLost || before == null || (foreignCount == 0 && found.foreignCount() > 0);
      foreignCount = found.foreignCount();
      if (before == null && (!newest.isLast() || newest.catalog().getTimeMs() == 0)) {
        // The sweep is postponed, because a lost catalog may have named deleted topics that should
        // still be kept.
        sweepDue = broker.deadlineAfter(config.keepDeletedMs());
      }
      saved = before == null ? newest.catalog() : before;
      age.found(newest.catalog());
    }

    private CompletableFuture<Ok> save() {
      Catalog before = Objects.requireNonNull(saved);
      return registry.recover(before).thenCompose(ok -> save(before));
    }

    private CompletableFuture<Ok> save(Catalog before) {
      MetadataImage image = broker.image();
      boolean readsOffsets = offsetsDue.isExpired();
      return (readsOffsets
              ? content.readOffsets(before)
              : CompletableFuture.completedFuture(before))
          .thenCompose(offsets -> writeIfChanged(before, content.of(image, offsets)))
          .thenApply(catalog -> {
            saved = catalog;
            isDue = false;
            age.found(catalog);
            revision = image.revision();
            offsetsDue = readsOffsets ? broker.deadlineAfter(config.catalogMs()) : offsetsDue;
            return Ok.OK;
          });
    }

    /** Returns the catalog that counts afterwards. */
    private CompletableFuture<Catalog> writeIfChanged(Catalog before, Catalog now) {
      LogState changed = registry.toSave(before);
      if (!isDue
          && changed == null
          && before.toBuilder().setTimeMs(now.getTimeMs()).clearLineage().build().equals(now)) {
        return CompletableFuture.completedFuture(before);
      }
      // The catalog stays due until the write succeeds: a failed one may leave one copy, or arrive
      // later.
      isDue = true;
      long position = ++written;
      return recorded(now, position)
          .thenCompose(catalog -> withRegistry(catalog, changed, position))
          .thenCompose(catalog -> {
            String key = keys.catalog(number, position, epoch, catalog);
            shelf.trust(key);
            return bucket
                .run(Lane.UPKEEP, store -> Documents.write(store, key, catalog))
                .thenApply(ok -> catalog);
          });
    }

    private CompletableFuture<Catalog> withRegistry(
        Catalog catalog, @Nullable LogState changed, long position) {
      return changed == null || !catalog.hasLineage()
          ? CompletableFuture.completedFuture(catalog)
          : registry
              .write(changed, number, position, epoch)
              .thenApply(object -> catalog.toBuilder().setRegistry(object).build());
    }

    /** Records a catalog in the metadata before it is written, so that it never looks foreign. */
    private CompletableFuture<Catalog> recorded(Catalog catalog, long position) {
      epoch = epoch == Lineage.NONE ? 1 + broker.random(Integer.MAX_VALUE) : epoch;
      return broker
          .proposeMetadata(
              MetadataCommand.newBuilder()
                  .setTimeMs(broker.wallMillis())
                  .setRecordCatalog(RecordCatalog.newBuilder().setEpoch(epoch).setNumber(position))
                  .build())
          .thenApply(
              result -> catalog.toBuilder().setLineage(result.image().catalogs().state()).build());
    }

    /**
     * Starts what is due of the sweep, unless the last one still runs. A failed one is repeated
     * after the next inspection.
     *
     * @param inspected the newest intact catalog that the inspection has found
     */
    private Ok startSweep(CatalogShelf.Found found, Catalog inspected) {
      if (sweeping.isDone()) {
        sweeping =
            Async.watched(
                CompletableFuture.allOf(registry.sweep(found, inspected), sweepShelf(found))
                    .whenComplete((ok, thrown) -> sweepProblem = problemOf(thrown)));
      }
      return Ok.OK;
    }

    private CompletableFuture<?> sweepShelf(CatalogShelf.Found found) {
      if (!sweepDue.isExpired()) {
        return Loop.DONE;
      }
      Deadline next = broker.deadlineAfter(config.keepMs());
      return shelf
          .sweep(found, Objects.requireNonNull(saved), () -> foreignCount == 0)
          .thenRun(() -> sweepDue = next);
    }
  }
}
