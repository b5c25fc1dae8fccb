// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.site;

/** A system operation that a site needs has failed. The message is one line for users. */
public final class SiteException extends RuntimeException {
  private static final long serialVersionUID = 1;

  public SiteException(String message) {
    super(message);
  }

  public SiteException(String message, Throwable cause) {
    super(message + ": " + cause.getMessage(), cause);
  }
}
