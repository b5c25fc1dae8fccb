// SPDX-License-Identifier: Apache-2.0
/** The {@code consume} command. */
@NullMarked
package dev.almadia.cli.consume;

import org.jspecify.annotations.NullMarked;
