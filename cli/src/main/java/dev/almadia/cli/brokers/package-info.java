// SPDX-License-Identifier: Apache-2.0
/** The {@code brokers} commands. */
@NullMarked
package dev.almadia.cli.brokers;

import org.jspecify.annotations.NullMarked;
