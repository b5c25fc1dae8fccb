// SPDX-License-Identifier: Apache-2.0
/** The {@code groups} commands. */
@NullMarked
package dev.almadia.cli.groups;

import org.jspecify.annotations.NullMarked;
