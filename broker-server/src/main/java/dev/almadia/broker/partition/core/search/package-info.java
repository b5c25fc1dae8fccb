// SPDX-License-Identifier: Apache-2.0
/** Decides which records a search finds: by key, by text, by JSON fields and by time. */
@NullMarked
package dev.almadia.broker.partition.core.search;

import org.jspecify.annotations.NullMarked;
