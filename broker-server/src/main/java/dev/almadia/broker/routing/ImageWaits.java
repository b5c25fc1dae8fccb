// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.routing;

import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.metadata.core.MetadataImage;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Lets a call wait until the local metadata show a change made through another broker. Any thread.
 */
public final class ImageWaits {
  private static final long MAX_WAIT_MS = 5000;

  /** A pending wait. */
  private record Wait(Predicate<MetadataImage> wanted, CompletableFuture<Void> done) {
    void giveUp() {
      done.completeExceptionally(new BrokerException(Retryable.metadataBehind()));
    }
  }

  private final Supplier<MetadataImage> images;
  private final ScheduledExecutorService timers;
  private final List<Wait> waits = new CopyOnWriteArrayList<>();

  public ImageWaits(Supplier<MetadataImage> images, ScheduledExecutorService timers) {
    this.images = images;
    this.timers = timers;
  }

  /** Completes when an image is as wanted. Fails with a retryable error after five seconds. */
  public CompletableFuture<Void> until(Predicate<MetadataImage> wanted) {
    Wait wait = new Wait(wanted, new CompletableFuture<>());
    waits.add(wait);
    changed(images.get());
    if (wait.done().isDone()) {
      waits.remove(wait);
      return wait.done();
    }
    Future<?> end = endLater(wait);
    return wait.done()
        .whenComplete((done, thrown) -> {
          waits.remove(wait);
          end.cancel(false);
        });
  }

  private Future<?> endLater(Wait wait) {
    try {
      return timers.schedule(wait::giveUp, MAX_WAIT_MS, TimeUnit.MILLISECONDS);
    } catch (RejectedExecutionException e) {
      // The broker is at its end, and so are all calls.
      wait.giveUp();
      return wait.done();
    }
  }

  /** Shard thread of Raft group 0. */
  public void changed(MetadataImage image) {
    for (Wait wait : waits) {
      if (wait.wanted().test(image)) {
        wait.done().complete(null);
      }
    }
  }
}
