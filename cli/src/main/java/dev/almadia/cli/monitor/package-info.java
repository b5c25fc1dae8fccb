// SPDX-License-Identifier: Apache-2.0
/** The {@code doctor} and {@code top} commands, and the display of health findings. */
@NullMarked
package dev.almadia.cli.monitor;

import org.jspecify.annotations.NullMarked;
