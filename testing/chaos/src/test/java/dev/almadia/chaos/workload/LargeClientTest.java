// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.workload;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.almadia.v1.Record;
import dev.almadia.v1.RecordSet;
import java.util.IntSummaryStatistics;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class LargeClientTest {
  @Test
  void batchesReachTheLimitsExactlyAndSomeAreTooSmallForAPayloadFile() {
    SplittableRandom random = new SplittableRandom(1);
    ByteString zeros = ByteString.copyFrom(new byte[1 << 20]);
    IntSummaryStatistics recordBytes = new IntSummaryStatistics();
    IntSummaryStatistics batchBytes = new IntSummaryStatistics();

    for (int i = 0; i < 1_000; i++) {
      RecordSet.Builder batch = RecordSet.newBuilder();
      for (int bytes : LargeClient.drawValueSizes(random)) {
        Record record = Record.newBuilder().setValue(zeros.substring(0, bytes)).build();
        recordBytes.accept(record.getSerializedSize());
        batch.addRecords(record);
      }
      batchBytes.accept(batch.build().getSerializedSize());
    }

    assertThat(recordBytes.getMax()).isEqualTo(1 << 20);
    assertThat(batchBytes.getMax()).isEqualTo(3 << 20);
    assertThat(batchBytes.getMin()).isLessThan(12 << 10);
  }
}
