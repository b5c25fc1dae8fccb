// SPDX-License-Identifier: Apache-2.0
/** Formats tables, JSON, YAML, durations and sizes. */
@NullMarked
package dev.almadia.cli.text;

import org.jspecify.annotations.NullMarked;
