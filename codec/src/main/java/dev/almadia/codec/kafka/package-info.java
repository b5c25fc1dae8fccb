// SPDX-License-Identifier: Apache-2.0
/**
 * Kafka's record batches of format v2: their check, and the conversions to and from record sets.
 */
@NullMarked
package dev.almadia.codec.kafka;

import org.jspecify.annotations.NullMarked;
