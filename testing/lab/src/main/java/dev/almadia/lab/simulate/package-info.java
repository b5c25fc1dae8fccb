// SPDX-License-Identifier: Apache-2.0
/** The {@code simulate} command. */
@NullMarked
package dev.almadia.lab.simulate;

import org.jspecify.annotations.NullMarked;
