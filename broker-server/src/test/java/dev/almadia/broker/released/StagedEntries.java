// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.released;

import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.partition.core.producer.PartitionMachine;
import dev.almadia.broker.partition.core.record.RecordForm;
import dev.almadia.broker.partition.core.record.StoredBatches;
import dev.almadia.broker.partition.core.record.TransactionFields;
import dev.almadia.broker.partition.core.transaction.TransactionId;
import dev.almadia.broker.transport.core.ByteSlice;
import dev.almadia.internal.v1.CloseTransactions;
import dev.almadia.internal.v1.DecisionPart;
import dev.almadia.internal.v1.DropStaged;
import dev.almadia.internal.v1.PartitionControl;
import dev.almadia.internal.v1.Release;
import dev.almadia.internal.v1.StagedStamp;
import dev.almadia.internal.v1.StateEviction;
import dev.almadia.internal.v1.TransactionHandle;
import dev.almadia.raft.core.EntryKind;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/** A partition's entries of transactions that it or a coordinator decides, and its seals. */
final class StagedEntries {
  private static final long PARTITION = MetadataImage.FIRST_PARTITION_RAFT_GROUP;
  private static final long COORDINATOR = MetadataImage.FIRST_COORDINATOR_RAFT_GROUP;

  private final CommandLog log = new CommandLog(PARTITION);
  private final PartitionMachine machine = (PartitionMachine) log.machine;
  private final List<String> staged = new ArrayList<>();
  private long nextOffset;

  private StagedEntries() {}

  static ReleasedLog mixed(int entries) {
    StagedEntries made = new StagedEntries();
    for (int i = 0; i < entries; i++) {
      made.any();
    }
    return made.log.named("entries of transactions of all kinds");
  }

  private void any() {
    PartitionControl.Builder control = PartitionControl.newBuilder();
    switch (staged.isEmpty() ? -1 : log.random.nextInt(15)) {
      case 0, 1, 2 -> release(log.oneOf(staged));
      case 3 -> {
        String id = staged.remove(log.random.nextInt(staged.size()));
        add(control.setDrop(DropStaged.newBuilder().addIds(id)));
      }
      case 4 -> {
        List<String> ownIds = staged.stream().filter(id -> !isOfCoordinator(id)).limit(1).toList();
        add(
            control.setClose(
                CloseTransactions.newBuilder().setTimeMs(log.timeMs()).addAllAbortIds(ownIds)));
      }
      case 5 -> add(control.setReadFrom(log.random.nextLong(nextOffset + 1)));
      case 6 -> add(control.setSeal(log.random.nextInt(1 + (int) log.lastIndex() / 100)));
      case 7 ->
          add(control.setEviction(StateEviction.newBuilder().setOutcomesTimeMs(log.timeMs())));
      default -> stage();
    }
  }

  private static boolean isOfCoordinator(String id) {
    return TransactionId.of(id).log() != PARTITION;
  }

  private void add(PartitionControl.Builder control) {
    log.add(EntryKind.CONTROL, nextOffset, control.build().toByteArray());
  }

  private void stage() {
    if (staged.isEmpty() || log.random.nextInt(3) > 0) {
      long deadlineMs = log.timeMs() + log.oneOf(60_000L, 900_000L);
      long decider = log.oneOf(PARTITION, COORDINATOR, COORDINATOR + 1);
      staged.add(TransactionId.of(deadlineMs, decider, log.lastIndex()).toString());
    }
    String id = staged.get(staged.size() - 1);
    StagedStamp stamp =
        StagedStamp.newBuilder()
            .setHandle(TransactionHandle.newBuilder().setId(id).setTimeoutMs(60_000))
            .setHighestTimestampMs(log.timeMs())
            .setSomeWithoutTimestamp(log.random.nextBoolean())
            .build();
    ByteSlice idBytes = ByteSlice.of(id.getBytes(StandardCharsets.US_ASCII));
    TransactionFields fields =
        new TransactionFields(idBytes, ByteSlice.of(stamp.toByteArray()), ByteSlice.EMPTY, 0);
    log.add(EntryKind.STAGED, nextOffset, batch(ByteSlice.of(new byte[] {10, 0}), 1, fields));
  }

  /** A release without records is a control entry. */
  private void release(String id) {
    if (!isOfCoordinator(id) && TransactionId.of(id).deadlineMs() <= log.timeMs()) {
      return;
    }
    if (!machine.staged().outcomes().isOpen(TransactionId.of(id))) {
      return;
    }
    staged.remove(id);
    Release release =
        Release.newBuilder()
            .addParts(
                DecisionPart.newBuilder()
                    .setId(id)
                    .setDecisionTerm(1)
                    .setDecisionIndex(log.lastIndex()))
            .setStagedBytes(100)
            .setFingerprint(log.lastIndex())
            .setTimeMs(log.timeMs())
            .build();
    int count = log.random.nextInt(3);
    if (count == 0) {
      add(PartitionControl.newBuilder().setRelease(release));
      return;
    }
    byte[] payload = batch(ByteSlice.EMPTY, count, TransactionFields.ofRelease(release, 0));
    nextOffset += count;
    log.add(EntryKind.DATA, nextOffset, payload);
  }

  private byte[] batch(ByteSlice records, int count, TransactionFields fields) {
    return StoredBatches.write(
        new StoredBatches.Stored(
            nextOffset,
            log.timeMs(),
            1 + log.lastIndex() / 100,
            records,
            0,
            count,
            RecordForm.PLAIN,
            ByteSlice.EMPTY,
            ByteSlice.EMPTY,
            machine.loggedBytes(),
            fields));
  }
}
