// SPDX-License-Identifier: Apache-2.0
/** Errors and results that all parts of the broker share. Pure. */
@NullMarked
package dev.almadia.broker.core;

import org.jspecify.annotations.NullMarked;
