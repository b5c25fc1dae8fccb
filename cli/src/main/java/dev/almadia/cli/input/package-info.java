// SPDX-License-Identifier: Apache-2.0
/** Parses user input: lines, JSON, CSV and timestamps. */
@NullMarked
package dev.almadia.cli.input;

import org.jspecify.annotations.NullMarked;
