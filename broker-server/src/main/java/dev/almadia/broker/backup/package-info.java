// SPDX-License-Identifier: Apache-2.0

/**
 * The catalog that the metadata leader keeps in the object store, and the restore of a cluster from
 * it.
 */
@NullMarked
package dev.almadia.broker.backup;

import org.jspecify.annotations.NullMarked;
