// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster;

import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import java.util.concurrent.CompletableFuture;

/** Sets consumer groups back to the end of a restored partition. Any thread; nothing blocks. */
@FunctionalInterface
public interface GroupRewinder {
  /** Returns the number of groups that had committed a higher offset. */
  CompletableFuture<Integer> rewind(
      PartitionOfTopic partition, long endOffset, boolean validateOnly);
}
