// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.repair;

import com.google.protobuf.ByteString;
import dev.almadia.internal.v1.EntryCopy;
import dev.almadia.raft.core.Entry;
import dev.almadia.raft.core.EntryHeader;
import dev.almadia.raft.core.EntryKind;
import dev.almadia.raft.core.NewerVersionException;
import org.jspecify.annotations.Nullable;

/** Converts entries for their way to another broker. */
public final class EntryCopies {
  private EntryCopies() {}

  public static EntryCopy encode(Entry entry) {
    EntryCopy.Builder copy =
        EntryCopy.newBuilder()
            .setIndex(entry.index())
            .setPayload(ByteString.copyFrom(entry.payloadView()));
    copy.getHeaderBuilder()
        .setTerm(entry.term())
        .setKind(entry.kind().number())
        .setNextOffset(entry.nextOffset())
        .setMaxTimestampMs(entry.header().maxTimestampMs())
        .setCrc32C(entry.header().crc32c());
    return copy.build();
  }

  /** The entry; null if its checksum is wrong for this Raft group, or its kind is unknown. */
  public static @Nullable Entry decode(long raftGroupId, EntryCopy copy) {
    var sent = copy.getHeader();
    try {
      Entry entry =
          new Entry(
              new EntryHeader(
                  copy.getIndex(),
                  sent.getTerm(),
                  EntryKind.of(sent.getKind()),
                  sent.getNextOffset(),
                  sent.getMaxTimestampMs(),
                  copy.getPayload().size(),
                  sent.getCrc32C()),
              copy.getPayload().toByteArray());
      return entry.isIntact(raftGroupId) ? entry : null;
    } catch (NewerVersionException | IllegalArgumentException e) {
      return null;
    }
  }
}
