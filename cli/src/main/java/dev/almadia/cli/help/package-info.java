// SPDX-License-Identifier: Apache-2.0
/** The {@code explain}, {@code completion} and {@code version} commands. */
@NullMarked
package dev.almadia.cli.help;

import org.jspecify.annotations.NullMarked;
