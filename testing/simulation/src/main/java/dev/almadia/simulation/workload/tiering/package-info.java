// SPDX-License-Identifier: Apache-2.0
/** The faults of the object store and of its operator, and the checks of the backup. */
@NullMarked
package dev.almadia.simulation.workload.tiering;

import org.jspecify.annotations.NullMarked;
