// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.kafka;

import dev.almadia.broker.partition.log.PooledBuffers;
import java.util.List;

/** The memory of one leader's part of a proxy's fetch. The proxy has bounded it. */
final class ForwardedMemory implements FetchMemory {
  private List<PooledBuffers> buffers = List.of();

  @Override
  public int reserve(int wantedBytes) {
    return wantedBytes;
  }

  @Override
  public int floorBytes() {
    return Integer.MAX_VALUE;
  }

  @Override
  public void own(List<PooledBuffers> ofResults) {
    buffers = ofResults;
  }

  /** What the results lie in, once the fetch is done. */
  List<PooledBuffers> buffers() {
    return buffers;
  }
}
