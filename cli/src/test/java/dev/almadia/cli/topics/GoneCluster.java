// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.topics;

import com.google.protobuf.ByteString;
import dev.almadia.broker.core.Lineage;
import dev.almadia.broker.partition.core.segment.ObjectKeys;
import dev.almadia.broker.partition.core.segment.SegmentList;
import dev.almadia.broker.partition.core.segment.SegmentWriter;
import dev.almadia.broker.partition.tier.Documents;
import dev.almadia.broker.transport.core.ByteSlice;
import dev.almadia.internal.v1.Catalog;
import dev.almadia.internal.v1.Segment;
import dev.almadia.internal.v1.SegmentListState;
import dev.almadia.storage.objects.Content;
import dev.almadia.storage.objects.ObjectStore;
import dev.almadia.v1.StoredBatch;
import dev.almadia.v1.Tiering;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;

/**
 * The folder of a cluster that is gone. It has one topic of its own name, with three segments of
 * three blocks from 1970.
 */
record GoneCluster(ObjectStore store, ObjectKeys keys) {
  static final long GROUP = 7;
  private static final int FOOTER_BYTES = 12;
  private static final int FIRST_TIME_POSITION = 24;

  static GoneCluster write(ObjectStore store, String name, long retentionMs) {
    return write(store, name, retentionMs, Catalog.newBuilder());
  }

  /** Adds the topic to a catalog that has other content. */
  static GoneCluster write(
      ObjectStore store, String name, long retentionMs, Catalog.Builder catalog) {
    GoneCluster gone = new GoneCluster(store, new ObjectKeys(name));
    catalog.setTimeMs(1);
    catalog
        .addTopicsBuilder()
        .addGroupIds(GROUP)
        .getTopicBuilder()
        .setTopic(name)
        .setTopicId(1)
        .setPartitions(1)
        .getConfigBuilder()
        .setTiering(Tiering.TIERING_ON)
        .setRetentionTimeMs(retentionMs);
    Documents.write(store, gone.keys.catalog(1, 1, Lineage.NONE, catalog.build()), catalog.build());
    gone.writeHistory("", 1);
    return gone;
  }

  void writeHistory(String tag, int term) {
    SegmentListState.Builder list = SegmentListState.newBuilder().setVersion(6).setTerm(term);
    for (int number = 0; number < 3; number++) {
      Segment segment = writeSegment(term + "-" + 2 * number + "-0", 3 * number, tag, -1);
      list.addSegments(segment).setEndBytes(list.getEndBytes() + segment.getBytes());
    }
    String key =
        keys.manifests(GROUP)
            + ObjectKeys.manifestName(new SegmentList(list.build()), Lineage.NONE);
    Documents.write(store, key, list.build());
  }

  Segment writeSegment(String name, long firstOffset, String tag, long damagedOffset) {
    ByteArrayOutputStream file = new ByteArrayOutputStream();
    SegmentWriter writer =
        new SegmentWriter(
            bytes -> file.write(bytes.array(), bytes.offset(), bytes.length()), 1, false);
    int damagedAt = -1;
    for (long offset = firstOffset; offset < firstOffset + 3; offset++) {
      var batch =
          StoredBatch.newBuilder().setFirstOffset(offset).setAppendTimeMs(1).setRecordCount(1);
      batch.getRecordsBuilder().addRecordsBuilder().setValue(ByteString.copyFromUtf8(tag + offset));
      batch.setCrc32C(ByteSlice.of(batch.getRecords().toByteArray()).crc32c());
      damagedAt = offset == damagedOffset ? file.size() : damagedAt;
      writer.add(ByteSlice.of(batch.build().toByteArray()), false);
    }
    Segment segment =
        writer.finish().setName(name).setFirstOffset(firstOffset).setUploaded(true).build();
    byte[] bytes = file.toByteArray();
    if (damagedAt >= 0) {
      bytes[damagedAt] ^= 1;
    }
    store.put(keys.segment(GROUP, segment), Content.of(bytes));
    return segment;
  }

  /** Flips a bit of the first block's highest time in the index. A second call repairs it. */
  void flipIndexBit(String name) {
    byte[] bytes = read(name);
    int indexStart = ByteBuffer.wrap(bytes).getInt(bytes.length - FOOTER_BYTES);
    bytes[indexStart + FIRST_TIME_POSITION] ^= 1;
    store.put(keyOf(name), Content.of(bytes));
  }

  private String keyOf(String name) {
    return keys.folder(GROUP) + name + ObjectKeys.SEGMENT;
  }

  private byte[] read(String name) {
    long bytes =
        store.list(keys.folder(GROUP)).stream()
            .filter(item -> item.name().equals(name + ObjectKeys.SEGMENT))
            .findFirst()
            .orElseThrow()
            .bytes();
    return store.get(keyOf(name), 0, (int) bytes);
  }

  void deleteAllIn(String folder) {
    store.list(folder).forEach(item -> store.delete(folder + item.name()));
  }
}
