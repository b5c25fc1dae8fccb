// SPDX-License-Identifier: Apache-2.0
/**
 * Deduplication by record id within a topic's window. The state is derived from the log and stored
 * in checkpoints. Pure.
 */
@NullMarked
package dev.almadia.broker.partition.core.recordid;

import org.jspecify.annotations.NullMarked;
