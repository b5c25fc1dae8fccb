// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.read;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Errors;
import dev.almadia.raft.store.StoreException;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs blocking work on a partition and passes any failure to {@code failed}. Any thread. */
record ReadPoolWork(int brokerId, String topic, int partition, Consumer<BrokerError> failed) {
  private static final Logger LOG = LoggerFactory.getLogger(ReadPoolWork.class);

  /** Submits the work to the read pool or its filter lane; a full queue gives THROTTLED. */
  void run(Executor executor, Runnable work) {
    try {
      executor.execute(() -> guarded(work));
    } catch (RejectedExecutionException e) {
      failed.accept(Errors.throttled("read pool", 0));
    }
  }

  private void guarded(Runnable work) {
    try {
      work.run();
    } catch (StoreException e) {
      // The damage was logged when it was reported; retrying readers would flood the log.
      LOG.debug("partition {} of topic {} cannot be read", partition, topic, e);
      failed.accept(Positions.storeFailure(e, topic, partition, brokerId));
    } catch (RuntimeException e) {
      LOG.error("a read of partition {} of topic {} failed", partition, topic, e);
      failed.accept(Errors.internal(brokerId));
    }
  }
}
