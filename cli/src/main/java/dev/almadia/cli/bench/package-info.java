// SPDX-License-Identifier: Apache-2.0
/** The {@code bench} commands. */
@NullMarked
package dev.almadia.cli.bench;

import org.jspecify.annotations.NullMarked;
