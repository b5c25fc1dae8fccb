// SPDX-License-Identifier: Apache-2.0
/** Histories of client operations and their checkers. Independent of broker code. */
@NullMarked
package dev.almadia.history;

import org.jspecify.annotations.NullMarked;
