// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.read;

import java.util.LinkedHashSet;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * The partitions of a stream that have records to send. Each is queued at most once and served in
 * arrival order, so none starves another. Stream executor only.
 *
 * @param <P> the stream's state of a partition
 */
public final class SendQueue<P> {
  private final Set<P> partitions = new LinkedHashSet<>();

  /** Queues a partition last, unless it is queued. */
  public void add(P partition) {
    partitions.add(partition);
  }

  /** Removes a partition if it is queued. */
  public void remove(P partition) {
    partitions.remove(partition);
  }

  /** Serves partitions in order while sending is possible; {@code send} may queue them again. */
  public void drain(BooleanSupplier canSend, Consumer<P> send) {
    while (!partitions.isEmpty() && canSend.getAsBoolean()) {
      P first = partitions.iterator().next();
      partitions.remove(first);
      send.accept(first);
    }
  }
}
