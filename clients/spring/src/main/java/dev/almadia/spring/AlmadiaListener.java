// SPDX-License-Identifier: Apache-2.0
package dev.almadia.spring;

import dev.almadia.client.ConsumedRecord;
import dev.almadia.client.TransactionWriter;
import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Makes a bean's method a member of a consumer group. The method gets the records of a partition in
 * order. If it throws, it gets the same record again.
 *
 * <pre>{@code
 * @AlmadiaListener(topics = "orders", group = "billing")
 * void bill(Order order) { ... }
 * }</pre>
 *
 * <p>The method returns void, and takes any of these parameters in any order:
 *
 * <ul>
 *   <li>the payload, which is null for a tombstone; see {@link PayloadConverter}
 *   <li>the {@link ConsumedRecord}
 *   <li>a {@link TransactionWriter}. Its records are committed with the offsets, so each record has
 *       its output exactly once
 * </ul>
 *
 * <p>All attributes resolve <code>${...}</code>. A {@link ConsumerOptionsCustomizer} sets the other
 * options.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.METHOD, ElementType.ANNOTATION_TYPE})
public @interface AlmadiaListener {
  /** The topics. An element may list several, separated by commas. */
  String[] topics() default {};

  /** Replaces the topics with all that match: {@code *} is any characters, and {@code ?} one. */
  String topicPattern() default "";

  /** The group. Default: {@code spring.application.name}, unless another method has that group. */
  String group() default "";

  /**
   * How many partitions the method processes concurrently. Default: 4. A method with a {@link
   * TransactionWriter} has one thread.
   */
  String threads() default "";
}
