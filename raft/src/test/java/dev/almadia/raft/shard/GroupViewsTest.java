// SPDX-License-Identifier: Apache-2.0
package dev.almadia.raft.shard;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.raft.store.StoreException;
import dev.almadia.raft.store.StoreException.Reason;
import java.io.IOException;
import java.nio.channels.ClosedByInterruptException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class GroupViewsTest {
  private long nowNanos;
  private final GroupViews views = new GroupViews(() -> nowNanos);

  @Test
  void wrongBytesAreDamageAtOnce() {
    views.report(1, new StoreException(Reason.CORRUPT, "wrong checksum", new IOException()));

    assertThat(views.problem(1)).isEqualTo("wrong checksum");
  }

  @Test
  void onlyAnIoErrorThatLastsIsDamage() {
    StoreException badSector = new StoreException(Reason.IO, "bad sector", new IOException());
    for (int second = 0; second < 30; second++) {
      views.report(1, badSector);
      assertThat(views.problem(1)).isNull();
      nowNanos += TimeUnit.SECONDS.toNanos(1);
    }

    views.report(1, badSector);

    assertThat(views.problem(1)).isEqualTo("bad sector");
  }

  @Test
  void neitherAnInterruptNorALackOfFilesIsEverDamage() {
    for (int second = 0; second < 600; second++) {
      views.report(1, new StoreException(Reason.IO, "stopped", new ClosedByInterruptException()));
      views.report(
          2, new StoreException(Reason.EXHAUSTED, "Too many open files", new IOException()));
      nowNanos += TimeUnit.SECONDS.toNanos(1);
    }

    assertThat(views.problem(1)).isNull();
    assertThat(views.problem(2)).isNull();
  }
}
