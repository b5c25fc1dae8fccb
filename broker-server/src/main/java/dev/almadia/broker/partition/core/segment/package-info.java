// SPDX-License-Identifier: Apache-2.0
/** Segments: their file format, their replicated list, and the rules of compaction. */
@NullMarked
package dev.almadia.broker.partition.core.segment;

import org.jspecify.annotations.NullMarked;
