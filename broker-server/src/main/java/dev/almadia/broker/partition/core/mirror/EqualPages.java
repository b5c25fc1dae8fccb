// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.mirror;

import dev.almadia.v1.VerifyMirrorResponse;

/** Follows the pages of VerifyMirror in one partition, to see when all were equal. One thread. */
public final class EqualPages {
  /** The end of the copy when the latest comparison began. */
  private long endOffset;

  private long nextOffset;
  private long provenEnd;

  /** Takes the answer to a request. A comparison begins at offset 0, and may leave out no page. */
  public void add(long fromOffset, VerifyMirrorResponse page) {
    if (fromOffset == 0) {
      endOffset = page.getEndOffset();
      nextOffset = 0;
    }
    if (fromOffset <= nextOffset
        && page.getEndOffset() >= endOffset
        && page.getDifference().isEmpty()
        && page.getUndecidedRecords() == 0) {
      nextOffset = Math.max(nextOffset, page.getNextOffset());
      provenEnd = nextOffset >= endOffset ? endOffset : provenEnd;
    }
  }

  /** The end that the copy had when a comparison began that found no difference; 0 if none did. */
  public long provenEnd() {
    return provenEnd;
  }
}
