// SPDX-License-Identifier: Apache-2.0
/** Commands that record and check a history: {@code verify} and {@code bench steady}. */
@NullMarked
package dev.almadia.lab.verify;

import org.jspecify.annotations.NullMarked;
