// SPDX-License-Identifier: Apache-2.0
/** The {@code produce} and {@code producers} commands. */
@NullMarked
package dev.almadia.cli.produce;

import org.jspecify.annotations.NullMarked;
