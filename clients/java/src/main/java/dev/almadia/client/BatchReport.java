// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import org.jspecify.annotations.Nullable;

/**
 * The result of one batch.
 *
 * @param topic its topic
 * @param records number of records, at least 1
 * @param notAppliedRecords records that are certainly not in the log
 * @param unknownRecords records that may or may not be in the log
 * @param bytes serialized size of the records; before compression, except for a {@link
 *     PreparedBatch}
 * @param sentBytes size of the records on the wire in one attempt; 0 if never sent
 * @param sends number of attempts
 * @param nanos time since its first record was added
 * @param ackNanos time since its last attempt; 0 if never sent
 * @param failure why the whole batch failed; null if it was acknowledged, even in part
 */
public record BatchReport(
    String topic,
    int records,
    int notAppliedRecords,
    int unknownRecords,
    long bytes,
    long sentBytes,
    int sends,
    long nanos,
    long ackNanos,
    @Nullable AlmadiaException failure) {}
