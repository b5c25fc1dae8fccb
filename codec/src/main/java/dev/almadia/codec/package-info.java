// SPDX-License-Identifier: Apache-2.0
/**
 * Compresses record sets and decompresses them incrementally. It accepts only data that every
 * common library accepts, because a broker stores that data for all future readers. Any thread may
 * call it; an {@link Unpacker} serves one thread at a time.
 */
@NullMarked
package dev.almadia.codec;

import org.jspecify.annotations.NullMarked;
