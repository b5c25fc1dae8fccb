// SPDX-License-Identifier: Apache-2.0
/** The commands that inspect and abort transactions. */
@NullMarked
package dev.almadia.cli.transactions;

import org.jspecify.annotations.NullMarked;
