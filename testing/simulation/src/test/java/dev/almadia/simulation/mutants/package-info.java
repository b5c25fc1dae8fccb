// SPDX-License-Identifier: Apache-2.0
/**
 * Planted bugs: the proof that the simulator can fail.
 *
 * <p>A simulator that finds nothing proves nothing until it is known to find what is there. So each
 * class of bugs that replicated logs have had is planted into our own code, one at a time, in the
 * place where a developer would make it, and the simulator must find it within 2,000 seeds.
 *
 * <p>The product knows nothing of this. A bug is a file in {@code src/test/mutants}: a diff against
 * the sources and a few lines that say what it breaks. The harness applies it to the source as it
 * is now, compiles the changed class in memory, and runs the simulator in a class loader of its own
 * that has the changed class. A diff whose lines are no longer in the source, or are there twice,
 * fails the build; so the catalogue follows the code.
 *
 * <p>{@code tools/hunt} searches for them, and planted-bugs.md says how to add one.
 */
@NullMarked
package dev.almadia.simulation.mutants;

import org.jspecify.annotations.NullMarked;
