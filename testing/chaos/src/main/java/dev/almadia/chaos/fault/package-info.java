// SPDX-License-Identifier: Apache-2.0
/** Faults for real brokers. */
@NullMarked
package dev.almadia.chaos.fault;

import org.jspecify.annotations.NullMarked;
