// SPDX-License-Identifier: Apache-2.0
/** The {@code chaos} commands. */
@NullMarked
package dev.almadia.lab.chaos;

import org.jspecify.annotations.NullMarked;
