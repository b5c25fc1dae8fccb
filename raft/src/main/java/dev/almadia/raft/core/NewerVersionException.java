// SPDX-License-Identifier: Apache-2.0
package dev.almadia.raft.core;

/**
 * Signals intact data of an unknown kind or version: a newer version wrote it. This is not damage.
 * The caller must report what it found and must not delete, replace or skip anything, so that the
 * newer version can continue.
 */
public final class NewerVersionException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  /**
   * Creates the exception for the unknown data.
   *
   * @param found such as {@code an entry of kind 9}
   */
  public NewerVersionException(String found) {
    super(found);
  }

  /** Describes the unknown data, such as {@code an entry of kind 9}. */
  public String found() {
    return String.valueOf(getMessage());
  }
}
