// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.transaction;

import com.google.protobuf.ByteString;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.internal.v1.DecisionPart;
import dev.almadia.internal.v1.StagedRange;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Turns the receipts of a commit into one part for each partition. */
public final class DecisionParts {
  /** Most receipts of a commit, and most ranges of a release. */
  public static final int RECEIPTS_MAX = 10_000;

  /** Most partitions of a transaction. */
  public static final int PARTITIONS_MAX = 1_000;

  /** Most records of a commit or a release: a batch counts its records in 31 bits. */
  public static final int RECORDS_MAX = 100_000_000;

  /** The order of one coordinator's decisions. An unsafe recovery may give indexes out again. */
  public static final Comparator<DecisionPart> ORDER =
      Comparator.comparingLong(DecisionPart::getDecisionTerm)
          .thenComparingLong(DecisionPart::getDecisionIndex);

  private DecisionParts() {}

  /**
   * Checks receipts, and groups them by partition.
   *
   * @param recordCount the number of records that they must cover; 0 for any
   */
  public static Decision<List<DecisionPart>> of(
      TransactionId id, List<ByteString> receipts, long recordCount) {
    if (receipts.size() > RECEIPTS_MAX) {
      return Decision.refuse(TransactionErrors.tooLarge("receipts", receipts.size(), RECEIPTS_MAX));
    }
    Map<Long, List<StagedRange>> ranges = new TreeMap<>();
    long records = 0;
    for (ByteString bytes : receipts) {
      Decision<Receipt> decoded = Receipt.decode(bytes);
      if (decoded.isRefused()) {
        return Decision.refuse(decoded.error());
      }
      Receipt receipt = decoded.value();
      if (receipt.transaction() != id.low() || !mayWrite(id, receipt.partition())) {
        return Decision.refuse(
            Errors.invalid(
                "receipts",
                "a receipt of another transaction",
                "must all be of transaction " + id));
      }
      ranges.computeIfAbsent(receipt.partition(), _ -> new ArrayList<>()).add(receipt.range());
      records += receipt.range().getRecordCount();
    }
    if (ranges.size() > PARTITIONS_MAX) {
      return Decision.refuse(
          TransactionErrors.tooLarge("partitions", ranges.size(), PARTITIONS_MAX));
    }
    if (records > RECORDS_MAX) {
      return Decision.refuse(TransactionErrors.tooLarge("records", records, RECORDS_MAX));
    }
    if (ranges.values().stream().anyMatch(DecisionParts::overlap)) {
      return Decision.refuse(
          Errors.invalid("receipts", "one receipt twice", "must name each write once"));
    }
    if (recordCount != 0 && recordCount != records) {
      return Decision.refuse(TransactionErrors.countMismatch(recordCount, records));
    }
    List<DecisionPart> parts = new ArrayList<>();
    ranges.forEach((partition, all) ->
        parts.add(
            DecisionPart.newBuilder().setParticipant(partition).addAllRanges(joined(all)).build()));
    return Decision.accept(parts);
  }

  /** Adds the records of queues that a commit finishes. */
  public static Decision<List<DecisionPart>> withHeld(
      TransactionId id, List<DecisionPart> parts, List<ByteString> receipts) {
    if (receipts.isEmpty()) {
      return Decision.accept(parts);
    }
    int count = receipts.size() + parts.stream().mapToInt(DecisionParts::size).sum();
    if (count > RECEIPTS_MAX) {
      return Decision.refuse(TransactionErrors.tooLarge("receipts", count, RECEIPTS_MAX));
    }
    Map<Long, DecisionPart.Builder> all = new TreeMap<>();
    parts.forEach(part -> all.put(part.getParticipant(), part.toBuilder()));
    for (ByteString bytes : receipts) {
      Decision<QueueReceipt> decoded = QueueReceipt.decode(bytes);
      if (decoded.isRefused()) {
        return Decision.refuse(decoded.error());
      }
      QueueReceipt receipt = decoded.value();
      if (receipt.transaction() != id.low() || !mayWrite(id, receipt.partition())) {
        return Decision.refuse(
            Errors.invalid(
                "queue_receipts",
                "a receipt of another transaction",
                "must all be of transaction " + id));
      }
      all.computeIfAbsent(receipt.partition(), one -> DecisionPart.newBuilder().setParticipant(one))
          .addHeldBuilder()
          .setQueueId(receipt.queueId())
          .setOffset(receipt.offset());
    }
    return all.size() > PARTITIONS_MAX
        ? Decision.refuse(TransactionErrors.tooLarge("partitions", all.size(), PARTITIONS_MAX))
        : Decision.accept(all.values().stream().map(DecisionPart.Builder::build).toList());
  }

  /** The number of ranges and held rows that a part names. */
  public static int size(DecisionPart part) {
    return part.getRangesCount() + part.getHeldCount();
  }

  /**
   * Whether a transaction may write to this partition: one that a partition decides stays there.
   */
  public static boolean mayWrite(TransactionId id, long partition) {
    return MetadataImage.isCoordinator(id.log()) || id.log() == partition;
  }

  /** The number of records that a part names. */
  public static int recordCount(DecisionPart part) {
    int count = 0;
    for (StagedRange range : part.getRangesList()) {
      count += range.getRecordCount();
    }
    return count;
  }

  private static boolean overlap(List<StagedRange> ranges) {
    List<StagedRange> sorted = new ArrayList<>(ranges);
    sorted.sort(
        Comparator.comparingLong(StagedRange::getTerm)
            .thenComparingLong(StagedRange::getIndex)
            .thenComparingInt(StagedRange::getFirstRecord));
    for (int i = 1; i < sorted.size(); i++) {
      if (isSameEntry(sorted.get(i - 1), sorted.get(i))
          && Receipt.end(sorted.get(i - 1)) > sorted.get(i).getFirstRecord()) {
        return true;
      }
    }
    return false;
  }

  /** Neighbours in one entry become one range, so that readers get the entry as it is stored. */
  private static List<StagedRange> joined(List<StagedRange> ranges) {
    List<StagedRange> joined = new ArrayList<>();
    for (StagedRange next : ranges) {
      StagedRange last = joined.isEmpty() ? null : joined.get(joined.size() - 1);
      if (last != null && isSameEntry(last, next) && Receipt.end(last) == next.getFirstRecord()) {
        joined.set(
            joined.size() - 1,
            last.toBuilder().setRecordCount(last.getRecordCount() + next.getRecordCount()).build());
      } else {
        joined.add(next);
      }
    }
    return joined;
  }

  private static boolean isSameEntry(StagedRange a, StagedRange b) {
    return a.getIndex() == b.getIndex() && a.getTerm() == b.getTerm();
  }
}
