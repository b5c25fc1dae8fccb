// SPDX-License-Identifier: Apache-2.0
package dev.almadia.spring;

import dev.almadia.v1.TopicPartition;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * A checked method with its options. Each call of {@code start} opens a new consumer or worker.
 *
 * @param hasDefaultGroup whether the group is the application's name, because the method names none
 */
record Endpoint(BeanMethod method, String group, boolean hasDefaultGroup, Supplier<Member> start) {
  /** A running consumer or worker. */
  record Member(
      CompletableFuture<Void> ended,
      Supplier<List<TopicPartition>> stoppedPartitions,
      Runnable close) {}
}
