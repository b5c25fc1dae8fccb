// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.loss;

import com.google.common.hash.Hasher;
import com.google.common.hash.Hashing;
import dev.almadia.internal.v1.FindDamageResponse;
import dev.almadia.raft.core.Entry;
import dev.almadia.v1.DamagedRange;
import dev.almadia.v1.GiveUpBatchesResponse;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;

/**
 * What giving up a partition's damaged entries does.
 *
 * @param ranges the entries that no replica can read
 * @param notes what else may be lost
 * @param readable how many damaged entries stay, because a replica can read the original
 * @param writes by broker, the entries that replace the lost ones
 */
public record LossPlan(
    List<DamagedRange> ranges,
    List<String> notes,
    int readable,
    SortedMap<Integer, List<Entry>> writes) {
  private static final int CONFIRM_CHARS = 12;

  /** The longest log comes first, so that no stand-in is stored before the one that it names. */
  public List<Map.Entry<Integer, List<Entry>>> writeOrder() {
    return writes.entrySet().stream()
        .sorted(Comparator.comparingInt(write -> -write.getValue().size()))
        .toList();
  }

  /**
   * The plan as the operator sees it. Its confirmation covers the ranges and what else may be lost.
   * It leaves out the state, which changes with every write.
   *
   * @param found what each replica has found
   */
  public GiveUpBatchesResponse describe(long raftGroupId, Collection<FindDamageResponse> found) {
    GiveUpBatchesResponse.Builder shown = GiveUpBatchesResponse.newBuilder();
    Optional<FindDamageResponse> leader =
        found.stream().filter(FindDamageResponse::getLeads).findFirst();
    leader.ifPresent(one -> shown.addAllRanges(one.getLostInSegmentsList()));
    shown.addAllRanges(ranges).addAllNotes(notes);
    Hasher hash = Hashing.sha256().newHasher().putLong(raftGroupId);
    notes.forEach(hash::putUnencodedChars);
    for (DamagedRange range : shown.getRangesList()) {
      hash.putBytes(range.toBuilder().clearCause().build().toByteArray());
      shown.setRecords(shown.getRecords() + range.getToOffset() - range.getFromOffset());
    }
    if (shown.getRangesCount() > 0) {
      shown.setConfirm(hash.hash().toString().substring(0, CONFIRM_CHARS));
    }
    if (readable > 0) {
      shown.addNotes(
          "Damaged entries that have a readable copy are kept and repaired: " + readable);
    }
    if (found.stream().mapToInt(FindDamageResponse::getIndexesCount).sum()
        >= LossMessages.ENTRIES_MAX) {
      shown.addNotes(
          "One plan covers "
              + LossMessages.ENTRIES_MAX
              + " entries; plan again afterwards for any others");
    }
    if (leader.isEmpty() && found.stream().anyMatch(FindDamageResponse::getHasSegments)) {
      shown.addNotes("Segments were not checked; plan again when the partition has a leader");
    }
    return shown.build();
  }
}
