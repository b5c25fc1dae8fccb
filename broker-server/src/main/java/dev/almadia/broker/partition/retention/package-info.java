// SPDX-License-Identifier: Apache-2.0
/** Leaders trim their partitions by the rules of partition.core.retention. */
@NullMarked
package dev.almadia.broker.partition.retention;

import org.jspecify.annotations.NullMarked;
