// SPDX-License-Identifier: Apache-2.0
/** Starts, shows and waits for long-running operations. */
@NullMarked
package dev.almadia.cli.operations;

import org.jspecify.annotations.NullMarked;
