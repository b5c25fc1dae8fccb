// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.core;

import static java.util.stream.Collectors.counting;
import static java.util.stream.Collectors.groupingBy;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Strings;
import dev.almadia.internal.v1.KafkaOutcome;
import dev.almadia.internal.v1.TransactionalIdRecord;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TransactionalIdsTest {
  private final TransactionalIds ids =
      new TransactionalIds(id -> id.getName().equals("open"), Capacity.UNLIMITED);

  private void use(String name, boolean isRegular, long nowMs) {
    assertThat(ids.makeRoom(name)).isTrue();
    ids.put(
        TransactionalIdRecord.newBuilder()
            .setName(name)
            .setRegular(isRegular)
            .setUsedMs(nowMs)
            .build());
  }

  @ParameterizedTest
  @CsvSource({"10,20000", "255,8226", "1024,2049"})
  @Tag("integration")
  void aFloodOfIdsEvictsNeitherAnOpenNorARegularOne(int bytes, int kept) {
    use("open", false, 0);
    use("regular", true, 0);
    for (int number = 0; number < 100_000; number++) {
      use(Strings.padStart("" + number, bytes, '0'), false, 1);
    }
    assertThat(ids.all().map(TransactionalIdRecord::getName).toList())
        .hasSize(kept)
        .contains("open", "regular", Strings.padStart("99999", bytes, '0'));
  }

  @Test
  void theChosenIdEqualsThatOfASearchOfTheWholeTable() {
    Random random = new Random(1);
    for (int step = 0; step < 5_000; step++) {
      ids.put(
          TransactionalIdRecord.newBuilder()
              .setName(random.nextInt(20) == 0 ? "open" : "id" + (10 + random.nextInt(40)))
              .setOwner("team" + random.nextInt(3))
              .setRegular(random.nextBoolean())
              .setOutcome(
                  random.nextInt(3) == 0
                      ? KafkaOutcome.KAFKA_OUTCOME_OPEN
                      : KafkaOutcome.KAFKA_OUTCOME_COMMITTED)
              .setUsedMs(step)
              .build());
      Map<String, Long> sizes =
          ids.all().collect(groupingBy(TransactionalIdRecord::getOwner, counting()));
      List<String> expected =
          ids.all()
              .filter(id -> !id.getName().equals("open"))
              .filter(id -> id.getOutcome() != KafkaOutcome.KAFKA_OUTCOME_OPEN)
              .sorted(
                  Comparator.<TransactionalIdRecord>comparingLong(id -> -sizes.get(id.getOwner()))
                      .thenComparing(TransactionalIdRecord::getOwner)
                      .thenComparing(TransactionalIdRecord::getRegular)
                      .thenComparing(TransactionalIdRecord::getUsedMs))
              .limit(1)
              .map(TransactionalIdRecord::getName)
              .toList();

      List<String> claimed = ids.claimFor("next", "newcomer", step + TimeUnit.HOURS.toMillis(1));

      assertThat(claimed).isEqualTo(expected);
      if (random.nextInt(4) == 0) {
        claimed.forEach(ids::evictIfIdle);
      }
      ids.release(claimed);
    }
  }

  @Test
  void aDeadRegularIdGoesBeforeOneThatHasJustStarted() {
    long nowMs = 1_000;
    use("dead", true, 0);
    use("just", false, nowMs);

    assertThat(ids.claimFor("next", "", nowMs)).containsExactly("dead");
  }

  @Test
  void anIdIsForgottenAfterSevenIdleDaysUnlessItIsOpen() {
    use("open", true, 0);
    use("idle", true, 0);
    use("later", true, 1);
    ids.forgetIdle(TimeUnit.DAYS.toMillis(7));
    assertThat(ids.all().map(TransactionalIdRecord::getName)).containsExactly("open", "later");
  }
}
