// SPDX-License-Identifier: Apache-2.0
/** The kinds of fault, in a table for each part of a cluster. */
@NullMarked
package dev.almadia.simulation.fault.kinds;

import org.jspecify.annotations.NullMarked;
