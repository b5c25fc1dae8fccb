// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.kafka;

import dev.almadia.broker.partition.log.PooledBuffers;
import java.util.List;

/** The memory of one Kafka fetch. One thread at a time. */
public interface FetchMemory {
  /**
   * Reserves memory before a read, in place of the earlier reservation. A fetch reserves 0 before
   * it waits.
   *
   * @return the bytes that may be read
   */
  int reserve(int wantedBytes);

  /** Takes over the memory of the results, to release it when they are sent. */
  void own(List<PooledBuffers> buffers);

  /** Whether the response may have ranges of files in place of bytes. */
  default boolean takesFiles() {
    return false;
  }

  /** The bytes that may be read without a reservation. */
  int floorBytes();
}
