// SPDX-License-Identifier: Apache-2.0
/** Scripts for interleavings that random faults hardly ever reach. */
@NullMarked
package dev.almadia.simulation.workload.race;

import org.jspecify.annotations.NullMarked;
