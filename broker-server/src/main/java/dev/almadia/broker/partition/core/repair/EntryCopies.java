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
    return EntryCopy.newBuilder()
        .setIndex(entry.index())
        .setHeader(encode(entry.header()))
        .setPayload(ByteString.copyFrom(entry.payloadView()))
        .build();
  }

  public static dev.almadia.internal.v1.EntryHeader encode(EntryHeader header) {
    return dev.almadia.internal.v1.EntryHeader.newBuilder()
        .setTerm(header.term())
        .setKind(header.kind().number())
        .setNextOffset(header.nextOffset())
        .setMaxTimestampMs(header.maxTimestampMs())
        .setCrc32C(header.crc32c())
        .build();
  }

  public static EntryHeader decode(
      long index, dev.almadia.internal.v1.EntryHeader sent, int payloadBytes) {
    return new EntryHeader(
        index,
        sent.getTerm(),
        EntryKind.of(sent.getKind()),
        sent.getNextOffset(),
        sent.getMaxTimestampMs(),
        payloadBytes,
        sent.getCrc32C());
  }

  /** The entry; null if its checksum is wrong for this Raft group, or its kind is unknown. */
  public static @Nullable Entry decode(long raftGroupId, EntryCopy copy) {
    try {
      Entry entry =
          new Entry(
              decode(copy.getIndex(), copy.getHeader(), copy.getPayload().size()),
              copy.getPayload().toByteArray());
      return entry.isIntact(raftGroupId) ? entry : null;
    } catch (NewerVersionException | IllegalArgumentException e) {
      return null;
    }
  }
}
