// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage.objects;

/** A failed call of an object store. Its message names the cause, and never holds a secret. */
public final class ObjectStoreException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  /** What a caller may conclude. */
  public enum Reason {
    /** The store works, and has no such object. */
    NOT_FOUND,
    /** The object is shorter than it should be, or has wrong bytes. */
    DAMAGED,
    /** Nothing is known about the object. */
    UNAVAILABLE
  }

  private final Reason reason;

  public ObjectStoreException(Reason reason, String message) {
    super(message, null, false, false);
    this.reason = reason;
  }

  public static ObjectStoreException notFound(String key) {
    return new ObjectStoreException(Reason.NOT_FOUND, "the object " + key + " does not exist");
  }

  public static ObjectStoreException damaged(String key, String why) {
    return new ObjectStoreException(Reason.DAMAGED, "the object " + key + " is damaged: " + why);
  }

  public static ObjectStoreException unavailable(String why) {
    return new ObjectStoreException(Reason.UNAVAILABLE, why);
  }

  public Reason reason() {
    return reason;
  }
}
