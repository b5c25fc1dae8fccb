// SPDX-License-Identifier: Apache-2.0
/** Raft's interface to the disk. Module storage implements it on RocksDB. */
@NullMarked
package dev.almadia.raft.store;

import org.jspecify.annotations.NullMarked;
