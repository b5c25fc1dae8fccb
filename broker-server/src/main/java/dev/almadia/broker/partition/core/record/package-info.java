// SPDX-License-Identifier: Apache-2.0
/** Record sets as bytes: scanned, sliced, split, filtered and framed. Pure. */
@NullMarked
package dev.almadia.broker.partition.core.record;

import org.jspecify.annotations.NullMarked;
