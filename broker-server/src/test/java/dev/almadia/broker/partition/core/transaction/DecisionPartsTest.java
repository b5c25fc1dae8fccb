// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.transaction;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.almadia.broker.core.Decision;
import dev.almadia.internal.v1.DecisionPart;
import dev.almadia.internal.v1.StagedRange;
import dev.almadia.internal.v1.TransactionHandle;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class DecisionPartsTest {
  private static final TransactionId ID = TransactionId.of(1_000, 16, 5);

  private static Stream<String> recordsOf(StagedRange range) {
    return IntStream.range(0, range.getRecordCount())
        .mapToObj(
            i -> range.getTerm() + "/" + range.getIndex() + "/" + (range.getFirstRecord() + i));
  }

  @Test
  void partsNameTheRecordsOfTheReceiptsInOrderUnlessOneIsNamedTwice() {
    Random random = new Random(3);
    for (int round = 0; round < 2_000; round++) {
      List<StagedRange> ranges =
          Stream.generate(() ->
                  StagedRange.newBuilder()
                      .setTerm(random.nextInt(2))
                      .setIndex(random.nextInt(2))
                      .setFirstRecord(random.nextInt(6))
                      .setRecordCount(1 + random.nextInt(3))
                      .build())
              .limit(4)
              .toList();
      List<String> records = ranges.stream().flatMap(DecisionPartsTest::recordsOf).toList();

      Decision<List<DecisionPart>> parts =
          DecisionParts.of(
              ID,
              ranges.stream().map(range -> new Receipt(ID.low(), 1024, range).encode()).toList(),
              records.size());

      assertThat(parts.isRefused()).isEqualTo(Set.copyOf(records).size() < records.size());
      if (!parts.isRefused()) {
        assertThat(
                parts.value().get(0).getRangesList().stream().flatMap(DecisionPartsTest::recordsOf))
            .isEqualTo(records);
      }
    }
  }

  @Test
  void everyFlippedBitOfAHandleOrAReceiptIsRefused() {
    assertGuarded(
        Handles.encode(TransactionHandle.newBuilder().setId(ID.toString()).setTimeoutMs(1).build()),
        Handles::decode);
    assertGuarded(
        new Receipt(1, 1024, StagedRange.newBuilder().setRecordCount(1).build()).encode(),
        Receipt::decode);
  }

  private static void assertGuarded(ByteString bytes, Function<ByteString, Decision<?>> decode) {
    assertThat(decode.apply(bytes).isRefused()).isFalse();
    for (int bit = 0; bit < bytes.size() * 8; bit++) {
      byte[] flipped = bytes.toByteArray();
      flipped[bit / 8] ^= (byte) (1 << (bit % 8));
      assertThat(decode.apply(ByteString.copyFrom(flipped)).isRefused()).isTrue();
    }
  }
}
