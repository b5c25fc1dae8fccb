// SPDX-License-Identifier: Apache-2.0
/**
 * The APIs that write and read records. They check permissions and translate; the broker's {@code
 * KafkaData} does the work.
 */
@NullMarked
package dev.almadia.kafka.data;

import org.jspecify.annotations.NullMarked;
