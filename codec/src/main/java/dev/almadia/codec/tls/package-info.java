// SPDX-License-Identifier: Apache-2.0
/** Reads certificates and keys from PEM files. */
@NullMarked
package dev.almadia.codec.tls;

import org.jspecify.annotations.NullMarked;
