// SPDX-License-Identifier: Apache-2.0
/** Shared by all commands: console, common options, error lines and exit codes. */
@NullMarked
package dev.almadia.cli.common;

import org.jspecify.annotations.NullMarked;
