// SPDX-License-Identifier: Apache-2.0
/** The commands for roles, API keys, quotas and the security mode. */
@NullMarked
package dev.almadia.cli.access;

import org.jspecify.annotations.NullMarked;
