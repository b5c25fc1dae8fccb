// SPDX-License-Identifier: Apache-2.0
/** The write path: batches are checked, split by partition, and appended by the leaders. */
@NullMarked
package dev.almadia.broker.partition.produce;

import org.jspecify.annotations.NullMarked;
