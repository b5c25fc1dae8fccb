// SPDX-License-Identifier: Apache-2.0
/** Authentication by certificate, API key and JWT. */
@NullMarked
package dev.almadia.broker.security.auth;

import org.jspecify.annotations.NullMarked;
