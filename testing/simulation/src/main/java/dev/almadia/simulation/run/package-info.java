// SPDX-License-Identifier: Apache-2.0
/**
 * Runs seeds, singly or in parallel, minimizes fault schedules and formats reports. Only code
 * behind a {@link dev.almadia.simulation.run.SeedRunner} is simulated; the rest uses real time and
 * threads.
 */
@NullMarked
package dev.almadia.simulation.run;

import org.jspecify.annotations.NullMarked;
