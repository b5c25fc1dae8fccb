// SPDX-License-Identifier: Apache-2.0
/** Decides which broker serves a call. Pure. */
@NullMarked
package dev.almadia.broker.routing.core;

import org.jspecify.annotations.NullMarked;
