// SPDX-License-Identifier: Apache-2.0
/**
 * The local replicas of partitions. No other package reads their logs or their state machines; see
 * {@link dev.almadia.broker.partition.log.Partition}.
 */
@NullMarked
package dev.almadia.broker.partition.log;

import org.jspecify.annotations.NullMarked;
