// SPDX-License-Identifier: Apache-2.0
/** Clients of a compacted topic. */
@NullMarked
package dev.almadia.simulation.workload.compaction;

import org.jspecify.annotations.NullMarked;
