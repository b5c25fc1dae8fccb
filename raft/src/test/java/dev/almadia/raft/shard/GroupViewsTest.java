// SPDX-License-Identifier: Apache-2.0
package dev.almadia.raft.shard;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.raft.store.StoreException;
import dev.almadia.raft.store.StoreException.Reason;
import java.io.IOException;
import java.nio.channels.ClosedByInterruptException;
import org.junit.jupiter.api.Test;

class GroupViewsTest {
  @Test
  void anInterruptedReadIsNoDamage() {
    GroupViews views = new GroupViews();

    views.report(1, new StoreException(Reason.IO, "stopped", new ClosedByInterruptException()));
    views.report(2, new StoreException(Reason.IO, "bad sector", new IOException()));

    assertThat(views.problem(1)).isNull();
    assertThat(views.problem(2)).isEqualTo("bad sector");
  }
}
