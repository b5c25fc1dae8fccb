// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.schema.core;

import dev.almadia.broker.core.Decision;
import dev.almadia.v1.Record;
import java.util.List;

/**
 * What a request does to one state of the registry.
 *
 * @param records one batch for {@code .schemas}; empty if nothing changes
 * @param result the answer, once they are stored directly after that state
 */
public record Change<T>(List<Record> records, T result) {
  /** The bytes of a change's records. The rest of a batch of 10 MiB is for the log. */
  static final int BYTES_MAX = (10 << 20) - (64 << 10);

  /** The tag and length that a record has in a batch. */
  private static final int FRAME_BYTES = 5;

  public Change {
    records = List.copyOf(records);
  }

  static <T> Change<T> none(T result) {
    return new Change<>(List.of(), result);
  }

  /** Lets the new rows count for a principal. A row that is replaced keeps its owner. */
  public Change<T> ownedBy(String principal, Registry before) {
    return new Change<>(
        records.stream()
            .map(row -> Rows.withOwner(row, before.ownerOf(row).orElse(principal)))
            .toList(),
        result);
  }

  /** Negative if the registry shrinks. */
  public long growthBytes(Registry before) {
    return before.with(records).totals().bytes() - before.totals().bytes();
  }

  /** Refuses a change that fits no batch, or that grows the registry beyond its limit. */
  public Decision<Change<T>> within(Registry before, long bytesMax) {
    if (records.stream().mapToLong(row -> (long) row.getSerializedSize() + FRAME_BYTES).sum()
        > BYTES_MAX) {
      return Decision.refuse(
          SchemaErrors.limit("bytes in one change", BYTES_MAX, "change fewer versions at a time"));
    }
    long bytes = growthBytes(before);
    return bytes > 0 && before.totals().bytes() + bytes > bytesMax
        ? Decision.refuse(
            SchemaErrors.limit(
                "bytes of schemas",
                bytesMax,
                "delete versions permanently, or raise schema-memory-bytes on all brokers"))
        : Decision.accept(this);
  }
}
