// SPDX-License-Identifier: Apache-2.0
/** The {@code topics} commands. */
@NullMarked
package dev.almadia.cli.topics;

import org.jspecify.annotations.NullMarked;
