// SPDX-License-Identifier: Apache-2.0
/** The options and the progress of searches, which several commands share. */
@NullMarked
package dev.almadia.cli.search;

import org.jspecify.annotations.NullMarked;
