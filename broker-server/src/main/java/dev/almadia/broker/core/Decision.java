// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.core;

import java.util.function.Function;

/**
 * The result of a check: a value to go on with, or an error. Code that answers at once returns a
 * decision. Code that answers later returns a future, which fails with a {@link BrokerException}.
 *
 * @param <T> the value; {@link Ok} for a check that has none
 */
public sealed interface Decision<T> {
  /** The check passed. */
  record Accepted<T>(T value) implements Decision<T> {}

  /** The check failed. */
  record Refused<T>(BrokerError error) implements Decision<T> {}

  /** The value of a check that only passes or fails. */
  enum Ok {
    OK;

    private static final Decision<Ok> ACCEPTED = new Accepted<>(OK);
  }

  static <T> Decision<T> accept(T value) {
    return new Accepted<>(value);
  }

  static Decision<Ok> ok() {
    return Ok.ACCEPTED;
  }

  static <T> Decision<T> refuse(BrokerError error) {
    return new Refused<>(error);
  }

  default boolean isRefused() {
    return this instanceof Refused;
  }

  /**
   * Returns the accepted value.
   *
   * @throws BrokerException with the error, if the check failed
   */
  default T value() {
    throw new BrokerException(error());
  }

  /** The error of a check that failed. */
  default BrokerError error() {
    throw new IllegalStateException("the check passed");
  }

  /** Throws the error as a {@link BrokerException} if the check failed. */
  default void require() {
    if (isRefused()) {
      throw new BrokerException(error());
    }
  }

  /** Converts the value; a refusal stays. */
  default <R> Decision<R> map(Function<? super T, ? extends R> convert) {
    return isRefused() ? refuse(error()) : accept(convert.apply(value()));
  }

  /** Runs the next check if this one passed. */
  default <R> Decision<R> then(Function<? super T, Decision<R>> next) {
    return isRefused() ? refuse(error()) : next.apply(value());
  }
}
