// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.tier;

import dev.almadia.storage.objects.ObjectStore;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Runs blocking calls of the object store for a broker. The simulator has no threads for them. Any
 * thread.
 */
public interface ObjectRequests {
  /** Each kind of request has its own threads, so that none waits behind another kind. */
  enum Lane {
    READS(32),
    UPLOADS(4),
    /** The copies of a restore. */
    COPIES(4),
    /** Reads of whole objects before their files are deleted, and for checks. */
    CHECKS(4),
    /** Deletions. */
    SWEEPS(2),
    /** Manifests, catalogs and listings. */
    UPKEEP(8);

    private final int threads;

    Lane(int threads) {
      this.threads = threads;
    }

    public int threads() {
      return threads;
    }
  }

  <T> CompletableFuture<T> submit(Lane lane, Function<ObjectStore, T> request);
}
