// SPDX-License-Identifier: Apache-2.0
/** The {@code cluster} commands. */
@NullMarked
package dev.almadia.cli.cluster;

import org.jspecify.annotations.NullMarked;
