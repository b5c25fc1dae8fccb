// SPDX-License-Identifier: Apache-2.0
/** The simulator's foundation: virtual time, random numbers and processes. */
@NullMarked
package dev.almadia.simulation.kernel;

import org.jspecify.annotations.NullMarked;
