// SPDX-License-Identifier: Apache-2.0
/** Logs in at an OpenID Connect issuer, and keeps and renews the tokens. */
@NullMarked
package dev.almadia.cli.oidc;

import org.jspecify.annotations.NullMarked;
