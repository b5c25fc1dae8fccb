// SPDX-License-Identifier: Apache-2.0
/** The {@code partitions} commands. */
@NullMarked
package dev.almadia.cli.partitions;

import org.jspecify.annotations.NullMarked;
