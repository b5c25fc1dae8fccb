// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.compaction;

import dev.almadia.simulation.workload.CallError;
import dev.almadia.simulation.workload.Caller;
import dev.almadia.simulation.workload.read.SubscribeCall;
import dev.almadia.v1.FetchResponse;
import dev.almadia.v1.StoredBatch;
import dev.almadia.v1.SubscribeProgress;
import dev.almadia.v1.SubscribeRequest;
import dev.almadia.v1.SubscribedRecords;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Follows the end of a table with short Subscribe streams, one at a time. */
final class TableFollower implements SubscribeCall.Listener {
  private static final SubscribeCall.Reader READER = new SubscribeCall.Reader(0, 2_000, false);

  private final Caller caller;
  private final Table table;
  private boolean isOpen;
  private long nextOffset;

  TableFollower(Caller caller, Table table) {
    this.caller = caller;
    this.table = table;
  }

  /** Opens a stream, unless one is open or the clients rest or stop. */
  void follow(long offset) {
    if (isOpen || table.topic.isResting() || caller.world().isStopping()) {
      return;
    }
    isOpen = true;
    nextOffset = offset;
    var request =
        SubscribeRequest.newBuilder().setTopic(table.topic.name()).addPartitions(table.partition);
    request.getStartBuilder().setOffset(offset);
    new SubscribeCall(caller, caller.broker(), READER, this).open(request.build());
  }

  @Override
  public void records(SubscribedRecords message, String where) {
    take(message.getBatchesList(), message.getNextOffset());
  }

  @Override
  public void progress(SubscribeProgress message, String where) {
    take(List.of(), message.getNextOffset());
  }

  private void take(List<StoredBatch> batches, long next) {
    var read = FetchResponse.newBuilder().addAllBatches(batches).build();
    table.checkRead(nextOffset, next, TableReader.recordsOf(read));
    nextOffset = Math.max(nextOffset, next);
  }

  @Override
  public void ended(@Nullable CallError problem) {
    isOpen = false;
  }
}
