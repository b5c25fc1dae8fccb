// SPDX-License-Identifier: Apache-2.0
/**
 * Retention rules. Each batch stores its append time and the log's size before it. Both ascend
 * along the log, so a binary search finds any trim point.
 */
@NullMarked
package dev.almadia.broker.partition.core.retention;

import org.jspecify.annotations.NullMarked;
