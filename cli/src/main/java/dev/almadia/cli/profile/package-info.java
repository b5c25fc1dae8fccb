// SPDX-License-Identifier: Apache-2.0
/** The commands for profiles and logins. */
@NullMarked
package dev.almadia.cli.profile;

import org.jspecify.annotations.NullMarked;
