// SPDX-License-Identifier: Apache-2.0
package dev.almadia.spring;

import dev.almadia.client.Job;
import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Makes a bean's method a worker of a queue. The job is accepted when the method returns, and
 * released when it throws. The queue must exist; see {@link NewQueue}.
 *
 * <pre>{@code
 * @AlmadiaWorker(topic = "emails", group = "mailer", threads = "8")
 * void send(Email email) { ... }
 * }</pre>
 *
 * <p>The method returns void. It takes the payload, the {@link Job}, or both in any order; see
 * {@link PayloadConverter}.
 *
 * <p>All attributes resolve <code>${...}</code>. A {@link WorkerOptionsCustomizer} sets the other
 * options.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.METHOD, ElementType.ANNOTATION_TYPE})
public @interface AlmadiaWorker {
  /** The queue's topic. */
  String topic();

  /**
   * The queue group. Default: {@code spring.application.name}, unless another method has that
   * group.
   */
  String group() default "";

  /** How many jobs run at once. Default: 1. */
  String threads() default "";

  /** How long a job may run before it is interrupted, such as {@code 30s}. Default: no limit. */
  String jobTimeout() default "";
}
