// SPDX-License-Identifier: Apache-2.0
/**
 * Writes, fetches and offset look-ups for Kafka's clients. They lie in this module, so that the
 * simulator runs them.
 */
@NullMarked
package dev.almadia.broker.partition.kafka;

import org.jspecify.annotations.NullMarked;
