// SPDX-License-Identifier: Apache-2.0
/** The {@code server} command. */
@NullMarked
package dev.almadia.cli.server;

import org.jspecify.annotations.NullMarked;
