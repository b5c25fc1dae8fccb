// SPDX-License-Identifier: Apache-2.0
/** The {@code certs} commands: a certificate authority in a directory. */
@NullMarked
package dev.almadia.cli.certs;

import org.jspecify.annotations.NullMarked;
