// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.log;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.raft.core.Entry;
import dev.almadia.raft.core.EntryDraft;
import dev.almadia.raft.core.EntryId;
import dev.almadia.raft.core.EntryKind;
import org.junit.jupiter.api.Test;

class UnfinishedEntriesTest {
  @Test
  void theOldestEntriesGoAtTheLimit() {
    Entry entry =
        Entry.seal(1, new EntryId(1, 7), new EntryDraft(EntryKind.DATA, 1, 1, new byte[100]));
    UnfinishedEntries entries = new UnfinishedEntries(2L * entry.costBytes());
    for (long groupId : new long[] {1, 2, 2, 3}) {
      entries.keep(groupId, entry);
    }

    assertThat(entries.take(1, 7)).isNull();
    assertThat(entries.take(3, 7)).isSameAs(entry);
    entries.keep(4, entry);
    assertThat(entries.take(2, 7)).isSameAs(entry);
    assertThat(entries.take(2, 7)).isNull();
  }
}
