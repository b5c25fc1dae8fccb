// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.queue;

import com.google.protobuf.ByteString;
import dev.almadia.codec.Codecs;
import dev.almadia.v1.Codec;
import dev.almadia.v1.CompressedRecords;
import dev.almadia.v1.RecordBatch;
import dev.almadia.v1.RecordSet;
import dev.almadia.v1.TopicConfig;

/** Makes the batches of dead letters and of their copies. It may compress, so it can be slow. */
final class TopicBatches {
  private TopicBatches() {}

  /** The batch is plain, unless the topic demands a codec. */
  static RecordBatch of(TopicConfig topic, RecordSet records) {
    return switch (topic.getCompression()) {
      case TOPIC_COMPRESSION_GZIP -> compressed(Codec.CODEC_GZIP, records);
      case TOPIC_COMPRESSION_LZ4 -> compressed(Codec.CODEC_LZ4, records);
      case TOPIC_COMPRESSION_ZSTD -> compressed(Codec.CODEC_ZSTD, records);
      case TOPIC_COMPRESSION_UNSPECIFIED,
          TOPIC_COMPRESSION_ANY,
          TOPIC_COMPRESSION_NONE,
          UNRECOGNIZED ->
          RecordBatch.newBuilder().setRecords(records).build();
    };
  }

  private static RecordBatch compressed(Codec codec, RecordSet records) {
    byte[] plain = records.toByteArray();
    return RecordBatch.newBuilder()
        .setCompressed(
            CompressedRecords.newBuilder()
                .setCodec(codec)
                .setData(ByteString.copyFrom(Codecs.compress(codec, plain, 0, plain.length)))
                .setRecordCount(records.getRecordsCount())
                .setUncompressedBytes(plain.length))
        .build();
  }
}
