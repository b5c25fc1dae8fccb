// SPDX-License-Identifier: Apache-2.0
/**
 * Producer state of a partition, which makes resends idempotent. It is derived from the log and
 * stored in checkpoints. Pure.
 */
@NullMarked
package dev.almadia.broker.partition.core.producer;

import org.jspecify.annotations.NullMarked;
