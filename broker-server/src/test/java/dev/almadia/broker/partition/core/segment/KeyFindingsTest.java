// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.segment;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Collections2;
import dev.almadia.internal.v1.FindKeyResponse;
import dev.almadia.v1.GetLatestResponse;
import java.util.List;
import org.junit.jupiter.api.Test;

class KeyFindingsTest {
  private static final int HASHED = 2;
  private static final KeyFindings FINDINGS = new KeyFindings(HASHED);

  private static FindKeyResponse found(int partition, long writtenMs) {
    return absent(partition, 0).toBuilder().setWrittenMs(writtenMs).build();
  }

  private static FindKeyResponse absent(int partition, long lostRecords) {
    return FindKeyResponse.newBuilder()
        .setLatest(
            GetLatestResponse.newBuilder().setPartition(partition).setLostRecords(lostRecords))
        .build();
  }

  /** The answer, which must be the same in each order of the findings. */
  private static GetLatestResponse answerOf(FindKeyResponse... findings) {
    List<GetLatestResponse> answers =
        Collections2.permutations(List.of(findings)).stream()
            .map(order -> order.stream().reduce(KeyFindings.NOTHING, FINDINGS::merge))
            .map(FINDINGS::responseOf)
            .distinct()
            .toList();
    assertThat(answers).hasSize(1);
    return answers.getFirst();
  }

  @Test
  void theLatestWriteWinsWhereverItIs() {
    assertThat(answerOf(found(0, 11), found(HASHED, 10), absent(5, 0)).getPartition()).isZero();
  }

  @Test
  void withinAMillisecondTheHashedPartitionWinsAndThenTheHigherOne() {
    assertThat(answerOf(found(0, 10), found(HASHED, 10), found(5, 10)).getPartition())
        .isEqualTo(HASHED);
    assertThat(answerOf(found(0, 10), found(5, 10)).getPartition()).isEqualTo(5);
  }

  @Test
  void anAbsentKeyNamesTheHashedPartition() {
    assertThat(answerOf(absent(0, 0), absent(5, 0)).getPartition()).isEqualTo(HASHED);
  }

  @Test
  void theLossesOfAllPartitionsCount() {
    assertThat(answerOf(absent(0, 3), found(1, 10), absent(5, 4)).getLostRecords()).isEqualTo(7);
  }

  private static FindKeyResponse appended(int partition, long writtenMs, long appendTimeMs) {
    FindKeyResponse.Builder found = found(partition, writtenMs).toBuilder();
    found.getLatestBuilder().setAppendTimeMs(appendTimeMs);
    return found.build();
  }

  @Test
  void timestampsOrderOnlyCopiesAmongThemselves() {
    FindKeyResponse plain = appended(0, 150, 150);
    FindKeyResponse newerCopy = appended(1, 5, 100);
    FindKeyResponse olderCopy = appended(3, 3, 200);

    assertThat(answerOf(newerCopy, olderCopy).getPartition()).isEqualTo(1);
    assertThat(answerOf(plain, olderCopy).getPartition()).isEqualTo(3);
    assertThat(answerOf(plain, newerCopy, olderCopy).getPartition()).isZero();
  }

  @Test
  void onlyACopiedRecordGoesByItsTimestampAndNeverBeyondItsCopy() {
    assertThat(KeyFindings.writtenMs(100, 40, 10, false)).isEqualTo(100);
    assertThat(KeyFindings.writtenMs(100, 40, 50, false)).isEqualTo(40);
    assertThat(KeyFindings.writtenMs(100, 0, 50, false)).isEqualTo(100);
    assertThat(KeyFindings.writtenMs(100, 40, 10, true)).isEqualTo(40);
    assertThat(KeyFindings.writtenMs(100, 900, 10, true)).isEqualTo(100);
  }
}
