// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.compaction;

import com.google.protobuf.ByteString;
import dev.almadia.simulation.workload.CallError;
import dev.almadia.simulation.workload.Caller;
import dev.almadia.simulation.workload.group.ConsumeCall;
import dev.almadia.v1.ConsumeAssigned;
import dev.almadia.v1.ConsumeCredit;
import dev.almadia.v1.ConsumeOpen;
import dev.almadia.v1.ConsumeRecords;
import dev.almadia.v1.ConsumeResponse;
import dev.almadia.v1.FetchResponse;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the tables as the only member of a group, and is often away. Unless it gets an error, it
 * has no deleted key at the end of a partition. After an error it begins anew as another group.
 */
final class TableMember {
  private static final long STREAM_MILLIS_MAX = 2_000;
  private static final long AWAY_MILLIS_MAX = 3_000;

  private final Caller caller;
  private final List<Table> tables;

  /** By partition. */
  private final Map<Integer, Copy> copies = new HashMap<>();

  private int groupNumber;

  TableMember(Caller caller, List<Table> tables) {
    this.caller = caller;
    this.tables = tables;
  }

  void start() {
    if (!caller.world().isStopping()) {
      new Stream().open();
    }
  }

  /** What the group has built of one partition. */
  private static final class Copy {
    private final Table table;
    private final long startOffset;

    /** The offset of each key's value. */
    private final Map<ByteString, Long> values = new HashMap<>();

    private long nextOffset;

    Copy(Table table, long startOffset) {
      this.table = table;
      this.startOffset = startOffset;
      this.nextOffset = startOffset;
    }

    void take(ConsumeRecords message) {
      var read = FetchResponse.newBuilder().addAllBatches(message.getBatchesList()).build();
      TableReader.recordsOf(read)
          .tailMap(nextOffset)
          .forEach((offset, record) -> {
            if (record.hasKey()) {
              values.compute(record.getKey(), (key, old) -> record.hasValue() ? offset : null);
            }
          });
      nextOffset = Math.max(nextOffset, message.getNextOffset());
      if (message.getNextOffset() >= message.getHighWatermark()) {
        table.checkValues(startOffset, nextOffset, Map.copyOf(values));
      }
    }
  }

  private final class Stream implements ConsumeCall.Listener {
    private final ConsumeCall call = new ConsumeCall(caller, caller.broker(), 0.1, this);
    private final Map<Long, Copy> bySession = new HashMap<>();
    private boolean hasFailed;

    void open() {
      call.open(
          ConsumeOpen.newBuilder()
              .setGroup(Table.TOPIC + "-" + groupNumber)
              .setMemberId("only")
              .addTopics(Table.TOPIC)
              .setProgressIntervalMs(1_000)
              .build());
      call.grant(ConsumeCredit.newBuilder().setBytes(caller.random().pick(List.of(1, 1 << 20))));
      caller
          .process()
          .afterMillis(
              caller.random().between(1, STREAM_MILLIS_MAX), () -> call.cancel("the member dies"));
    }

    @Override
    public void received(ConsumeResponse message, String where) {
      if (hasFailed) {
        return;
      }
      Copy copy = bySession.get(message.getRecords().getPartitionSessionId());
      if (message.hasAssigned()) {
        assigned(message.getAssigned());
      } else if (copy != null) {
        copy.take(message.getRecords());
        caller.world().counts().add("table group", "read");
        call.finish(message.getRecords());
      } else if (message.hasPartitionError()) {
        caller
            .world()
            .counts()
            .add("table group", message.getPartitionError().getFailure().getReason());
        hasFailed = true;
        copies.clear();
        groupNumber++;
      }
    }

    private void assigned(ConsumeAssigned message) {
      bySession.put(
          message.getPartitionSessionId(),
          copies.computeIfAbsent(
              message.getSource().getPartition(),
              partition -> new Copy(tables.get(partition), message.getStartOffset())));
    }

    @Override
    public void ended(@Nullable CallError problem) {
      caller
          .process()
          .afterMillis(caller.random().between(1, AWAY_MILLIS_MAX), TableMember.this::start);
    }
  }
}
