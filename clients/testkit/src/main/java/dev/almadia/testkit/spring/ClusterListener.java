// SPDX-License-Identifier: Apache-2.0
package dev.almadia.testkit.spring;

import dev.almadia.testkit.TestCluster;
import java.util.Optional;
import org.springframework.test.context.TestContext;
import org.springframework.test.context.TestExecutionListener;

/**
 * Gives each test of {@link EmbeddedAlmadia} a whole cluster, and fails the test if a broker has
 * failed. Any thread.
 */
final class ClusterListener implements TestExecutionListener {
  @Override
  public void beforeTestMethod(TestContext test) {
    clusterOf(test).ifPresent(TestCluster::recover);
  }

  @Override
  public void afterTestMethod(TestContext test) {
    clusterOf(test).ifPresent(TestCluster::throwIfFailed);
  }

  private static Optional<TestCluster> clusterOf(TestContext test) {
    String name = ClusterCustomizerFactory.BEAN_NAME;
    return test.hasApplicationContext() && test.getApplicationContext().containsBean(name)
        ? Optional.of(test.getApplicationContext().getBean(name, TestCluster.class))
        : Optional.empty();
  }
}
