// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.core;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Strings;
import dev.almadia.internal.v1.TransactionalIdRecord;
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
  void anIdIsForgottenAfterSevenIdleDaysUnlessItIsOpen() {
    use("open", true, 0);
    use("idle", true, 0);
    use("later", true, 1);
    ids.forgetIdle(TimeUnit.DAYS.toMillis(7));
    assertThat(ids.all().map(TransactionalIdRecord::getName)).containsExactly("open", "later");
  }
}
