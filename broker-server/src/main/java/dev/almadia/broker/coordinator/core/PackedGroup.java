// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.core;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.almadia.internal.v1.GroupRecord;
import java.util.function.LongSupplier;

/**
 * A group without members, in a few small objects. It shares its offsets with the {@link
 * ConsumerGroup} that it came from, so packing and unpacking cost the same with any number of
 * offsets. Shard thread only.
 */
final class PackedGroup implements StoredGroup {
  /** A GroupRecord without the name and the other fields of this class. */
  private final byte[] head;

  private final GroupOffsets offsets;
  private final String owner;
  private final long createTimeMs;

  PackedGroup(ConsumerGroup group) {
    head =
        group.withoutOffsets().clearGroup().clearOwner().clearCreateTimeMs().build().toByteArray();
    offsets = group.offsets();
    // Each command brings its own copy of the name.
    owner = group.owner().intern();
    createTimeMs = group.createTimeMs();
  }

  ConsumerGroup unpack(String name, LongSupplier sessionIds) {
    try {
      GroupRecord.Builder kept = GroupRecord.newBuilder().mergeFrom(head);
      kept.setGroup(name).setOwner(owner).setCreateTimeMs(createTimeMs);
      return new ConsumerGroup(kept.build(), offsets, sessionIds);
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("a packed group cannot be read", e);
    }
  }

  int headBytes() {
    return head.length;
  }

  @Override
  public GroupOffsets offsets() {
    return offsets;
  }

  @Override
  public String owner() {
    return owner;
  }

  @Override
  public long createTimeMs() {
    return createTimeMs;
  }
}
