// SPDX-License-Identifier: Apache-2.0
package dev.almadia.testkit.spring;

import dev.almadia.testkit.TestCluster;
import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Gives the context of a Spring test a {@link TestCluster} as a bean, and sets the property {@code
 * almadia.servers} to its addresses.
 *
 * <pre>{@code
 * @SpringBootTest
 * @EmbeddedAlmadia(settings = "auto-create-partitions=3")
 * class OrdersTest {}
 * }</pre>
 *
 * <p>Test classes that share a cached context share its brokers and their data. Before each test,
 * cuts are healed and killed brokers are started again. The cluster closes after all other beans.
 * Subclasses and {@code @Nested} classes inherit the annotation, and it works as a meta-annotation.
 */
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
@Documented
@Inherited
public @interface EmbeddedAlmadia {
  /** The number of brokers. */
  int brokers() default 1;

  /** Settings for all brokers, each as {@code key=value}. */
  String[] settings() default {};
}
