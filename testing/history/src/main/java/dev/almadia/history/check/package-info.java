// SPDX-License-Identifier: Apache-2.0
/** The checkers of a history. One owner thread per check. */
@NullMarked
package dev.almadia.history.check;

import org.jspecify.annotations.NullMarked;
