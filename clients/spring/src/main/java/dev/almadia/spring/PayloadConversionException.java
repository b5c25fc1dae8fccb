// SPDX-License-Identifier: Apache-2.0
package dev.almadia.spring;

/** A payload could not be written, or a record's value could not be read. */
public final class PayloadConversionException extends RuntimeException {
  PayloadConversionException(String message, Throwable cause) {
    super(message, cause);
  }
}
