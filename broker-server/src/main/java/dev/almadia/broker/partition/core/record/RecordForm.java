// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.record;

/** The encoding of a batch's records. {@link StoredBatches.Stored#plain} turns each into PLAIN. */
public enum RecordForm {
  /** A serialized RecordSet. */
  PLAIN,
  /** A serialized CompressedRecords. */
  COMPRESSED,
  /** One or more whole Kafka batches; see {@link KafkaBatches}. */
  KAFKA
}
