// SPDX-License-Identifier: Apache-2.0
package dev.almadia.testkit.spring;

import dev.almadia.testkit.TestCluster;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.support.DefaultSingletonBeanRegistry;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.MapPropertySource;
import org.springframework.test.context.ContextConfigurationAttributes;
import org.springframework.test.context.ContextCustomizer;
import org.springframework.test.context.ContextCustomizerFactory;
import org.springframework.test.context.MergedContextConfiguration;
import org.springframework.test.context.TestContextAnnotationUtils;

/** Starts a cluster for each context whose test has {@link EmbeddedAlmadia}. Any thread. */
final class ClusterCustomizerFactory implements ContextCustomizerFactory {
  static final String BEAN_NAME = "embeddedAlmadia";

  @Override
  public @Nullable ContextCustomizer createContextCustomizer(
      Class<?> testClass, List<ContextConfigurationAttributes> attributes) {
    EmbeddedAlmadia wanted =
        TestContextAnnotationUtils.findMergedAnnotation(testClass, EmbeddedAlmadia.class);
    if (wanted == null) {
      return null;
    }
    Map<String, String> settings = new HashMap<>();
    for (String setting : wanted.settings()) {
      String[] parts = setting.split("=", 2);
      if (parts.length < 2) {
        throw new IllegalArgumentException(
            "a setting of @EmbeddedAlmadia must have the form key=value, not '" + setting + "'");
      }
      settings.put(parts[0].strip(), parts[1].strip());
    }
    return new Customizer(wanted.brokers(), settings);
  }

  /** Spring's cache of contexts compares these, so equal annotations can share a context. */
  private record Customizer(int brokers, Map<String, String> settings)
      implements ContextCustomizer {
    @Override
    public void customizeContext(
        ConfigurableApplicationContext context, MergedContextConfiguration configuration) {
      var beans = (DefaultSingletonBeanRegistry) context.getBeanFactory();
      TestCluster cluster = TestCluster.start(brokers, settings);
      beans.registerSingleton(BEAN_NAME, cluster);
      // Spring destroys beans in the reverse order of this call, and no other bean exists yet.
      beans.registerDisposableBean(BEAN_NAME, cluster::close);
      context
          .getEnvironment()
          .getPropertySources()
          .addFirst(new MapPropertySource(BEAN_NAME, Map.of("almadia.servers", cluster.servers())));
    }
  }
}
