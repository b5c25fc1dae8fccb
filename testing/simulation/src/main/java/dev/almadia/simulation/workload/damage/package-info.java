// SPDX-License-Identifier: Apache-2.0
/** Checks that damage costs nothing while a copy is intact, and otherwise only its own records. */
@NullMarked
package dev.almadia.simulation.workload.damage;

import org.jspecify.annotations.NullMarked;
