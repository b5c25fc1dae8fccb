// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.backup;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.schema.SchemaLog;
import dev.almadia.broker.schema.core.Change;
import dev.almadia.broker.schema.core.Registry;
import dev.almadia.broker.schema.core.RegistryCopy;
import dev.almadia.broker.schema.core.RegistryCopy.Findings;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.Record;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongFunction;

/**
 * One pass over a saved registry, which adds its missing rows to this cluster's, a frame at a time.
 * Its steps follow each other; nothing blocks.
 */
final class RegistryLoad {
  private static final int NAMED_MAX = 5;

  /**
   * A saved registry.
   *
   * @param frames reads the frame at a position
   */
  record Source(String key, LongFunction<CompletableFuture<RegistryObjects.Frame>> frames) {}

  /** Some sentences, and the number of all. */
  static final class Sentences {
    private final List<String> first = new ArrayList<>();
    private int count;

    private void addAll(List<String> more) {
      more.stream().limit(NAMED_MAX - first.size()).forEach(first::add);
      count += more.size();
    }

    boolean isEmpty() {
      return count == 0;
    }

    String text() {
      return String.join("; ", first)
          + (count > first.size() ? "; and " + (count - first.size()) + " more" : "");
    }
  }

  /** The ids and GUIDs that name another schema here. */
  final Sentences taken = new Sentences();

  /** What else is not as it was saved. */
  final Sentences differences = new Sentences();

  private final BrokerContext broker;
  private final SchemaLog log;
  private final Source source;
  private final RegistryCopy.Purpose purpose;
  private final RegistryCopy copy;
  private final boolean isDryRun;
  private int newSchemas;

  RegistryLoad(
      BrokerContext broker,
      SchemaLog log,
      Source source,
      RegistryCopy.Purpose purpose,
      boolean isDryRun) {
    this.broker = broker;
    this.log = log;
    this.source = source;
    this.purpose = purpose;
    this.copy = new RegistryCopy(purpose, isDryRun);
    this.isDryRun = isDryRun;
  }

  int newSchemas() {
    return newSchemas;
  }

  /** Completes with this object when the pass has ended. */
  CompletableFuture<RegistryLoad> run() {
    return from(0);
  }

  private CompletableFuture<RegistryLoad> from(long position) {
    return source
        .frames()
        .apply(position)
        .thenCompose(frame ->
            frame.rows().isEmpty()
                ? CompletableFuture.completedFuture(this)
                : addAndGoOn(frame.rows(), frame.nextPosition()));
  }

  /** Adds rows and goes on. As a method of its own, it keeps later steps from holding the rows. */
  private CompletableFuture<RegistryLoad> addAndGoOn(List<Record> rows, long nextPosition) {
    return add(rows).thenAccept(this::note).thenCompose(noted -> from(nextPosition));
  }

  private CompletableFuture<Findings> add(List<Record> rows) {
    return isDryRun
        ? log.current(null).thenCompose(own -> decide(own, rows)).thenApply(Change::result)
        : log.change(own -> decide(own, rows), null);
  }

  /** Computes the change that adds rows. Only a restore has a size limit, a recovery has none. */
  private CompletableFuture<Change<Findings>> decide(Registry own, List<Record> rows) {
    long bytesMax = purpose == RegistryCopy.Purpose.RESTORE ? log.bytesMax() : Long.MAX_VALUE;
    return broker
        .readPool()
        .supply(() -> {
          try {
            return copy.add(own, rows).within(own, bytesMax).value();
          } catch (IllegalArgumentException e) {
            throw new BrokerException(
                BrokerError.of(
                    ErrorReason.ERROR_REASON_OBJECT_STORE_UNUSABLE,
                    "This version cannot load the schemas, because "
                        + RegistryObjects.newer(source.key(), e)));
          }
        });
  }

  private void note(Findings found) {
    newSchemas += found.newSchemas();
    taken.addAll(found.taken());
    differences.addAll(found.differences());
  }
}
