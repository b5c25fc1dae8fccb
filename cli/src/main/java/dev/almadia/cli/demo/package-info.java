// SPDX-License-Identifier: Apache-2.0
/** The {@code demo} command. */
@NullMarked
package dev.almadia.cli.demo;

import org.jspecify.annotations.NullMarked;
