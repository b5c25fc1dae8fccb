// SPDX-License-Identifier: Apache-2.0
package dev.almadia.history;

import java.util.List;

/**
 * A linearizable read of a whole partition after healing. Either all partitions of a topic have one
 * or none has.
 *
 * @param call client and times
 * @param partition the partition
 * @param logStartOffset first offset that is kept; -1 if the read failed
 * @param endOffset the linearizable end (exclusive)
 * @param records all of them, in the order they came
 */
public record FinalRead(
    Call call, PartitionId partition, long logStartOffset, long endOffset, List<Seen> records)
    implements Operation {

  public FinalRead {
    records = List.copyOf(records);
  }

  public static FinalRead begun(Call call, PartitionId partition) {
    return new FinalRead(call, partition, -1, -1, List.of());
  }

  public FinalRead answered(long logStart, long end, List<Seen> all) {
    return new FinalRead(call, partition, logStart, end, all);
  }

  @Override
  public boolean succeeded() {
    return call.completed() && logStartOffset >= 0;
  }

  @Override
  public FinalRead with(Call other) {
    return new FinalRead(other, partition, logStartOffset, endOffset, records);
  }
}
