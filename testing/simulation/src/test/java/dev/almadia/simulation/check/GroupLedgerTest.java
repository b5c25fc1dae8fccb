// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.check;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.raft.core.Entry;
import dev.almadia.raft.core.EntryDraft;
import dev.almadia.raft.core.EntryId;
import dev.almadia.raft.core.EntryKind;
import org.junit.jupiter.api.Test;

class GroupLedgerTest {
  /** A paused candidate won term 3 with votes that were cast before term 4 began. */
  @Test
  void aLeaderNeedNotHaveOlderEntriesThatALaterLeaderCommitted() {
    GroupLedger ledger = new GroupLedger(1);
    ledger.commit(entry(2, 1), 2);
    ledger.commit(entry(2, 2), 4);
    ledger.commit(entry(4, 3), 4);

    assertThat(ledger.committedBy(1)).isZero();
    assertThat(ledger.committedBy(3)).isEqualTo(1);
    assertThat(ledger.committedBy(4)).isEqualTo(3);
  }

  private static Entry entry(long term, long index) {
    return Entry.seal(
        1, new EntryId(term, index), new EntryDraft(EntryKind.DATA, index, 0, new byte[1]));
  }
}
