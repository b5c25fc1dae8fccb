// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.log;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.partition.core.record.LostRanges;
import dev.almadia.broker.partition.core.record.RecordForm;
import dev.almadia.broker.partition.core.record.StoredBatches;
import dev.almadia.broker.partition.core.record.TransactionFields;
import dev.almadia.broker.partition.core.segment.SegmentList;
import dev.almadia.broker.partition.core.transaction.KafkaTransactionTable;
import dev.almadia.broker.transport.core.ByteSlice;
import dev.almadia.internal.v1.Release;
import dev.almadia.raft.core.Entry;
import dev.almadia.raft.core.EntryDraft;
import dev.almadia.raft.core.EntryId;
import dev.almadia.raft.core.EntryKind;
import dev.almadia.raft.core.log.StandIn;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Scans of a transaction whose staged records were given up. */
class LostScanTest {
  @Test
  void aReleaseLosesTheOffsetsOfItsLostStagedEntry() {
    Entry staged =
        Entry.seal(1, new EntryId(1, 1), new EntryDraft(EntryKind.STAGED, 0, 0, new byte[1]));
    Entry lost = new StandIn(EntryKind.STAGED, 0).replacing(1, staged.header());
    Release.Builder release = Release.newBuilder();
    release
        .addPartsBuilder()
        .addRangesBuilder()
        .setIndex(1)
        .setTerm(1)
        .setRecordCount(3)
        .setHighestTimestampMs(9);
    var fields =
        new TransactionFields(
            ByteSlice.EMPTY, ByteSlice.EMPTY, ByteSlice.of(release.build().toByteArray()), 1);
    byte[] payload =
        StoredBatches.write(
            new StoredBatches.Stored(
                0,
                1,
                1,
                ByteSlice.EMPTY,
                0,
                3,
                RecordForm.PLAIN,
                ByteSlice.EMPTY,
                ByteSlice.EMPTY,
                0,
                fields));
    Entry released =
        Entry.seal(1, new EntryId(1, 2), new EntryDraft(EntryKind.DATA, 3, 9, payload));
    Scan scan =
        new Scan(
            new Scan.Range(1, 0, 100),
            Scan.UNCHANGED,
            SegmentList.EMPTY,
            new KafkaTransactionTable().aborted(),
            null);

    scan.take(List.of(lost, released), 2, new EntryBatches((from, to, bytesMax) -> List.of(lost)));

    assertThat(scan.losses()).containsExactly(LostRanges.of(1, 3, 9));
    assertThat(scan.nextOffset()).isEqualTo(3);
  }
}
