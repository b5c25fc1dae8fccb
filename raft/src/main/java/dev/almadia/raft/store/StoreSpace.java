// SPDX-License-Identifier: Apache-2.0
package dev.almadia.raft.store;

/**
 * The disk space of a store, in bytes.
 *
 * @param freeBytes free space available to this store
 * @param deviceBytes size of the device; 0 if not known
 * @param logBytes approximate size of all logs; 0 if not known
 * @param neededBytes free space that the store may still need for data that it has accepted
 */
public record StoreSpace(long freeBytes, long deviceBytes, long logBytes, long neededBytes) {}
