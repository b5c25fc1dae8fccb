// SPDX-License-Identifier: Apache-2.0
/** Segments: their file format, their replicated list, and the choice of the next job. */
@NullMarked
package dev.almadia.broker.partition.core.segment;

import org.jspecify.annotations.NullMarked;
