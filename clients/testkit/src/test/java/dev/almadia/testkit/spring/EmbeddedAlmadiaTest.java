// SPDX-License-Identifier: Apache-2.0
package dev.almadia.testkit.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.almadia.client.AlmadiaClient;
import dev.almadia.testkit.TestCluster;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.test.context.ContextCustomizer;
import org.springframework.test.context.TestPropertySource;
import org.springframework.test.context.junit.jupiter.SpringJUnitConfig;

@Tag("integration")
@Execution(ExecutionMode.SAME_THREAD)
@SpringJUnitConfig(EmbeddedAlmadiaTest.Application.class)
@TestPropertySource(properties = "almadia.servers=overridden")
@EmbeddedAlmadia(settings = "auto-create-partitions=3")
class EmbeddedAlmadiaTest {
  @Configuration
  static class Application {
    @Bean
    AlmadiaClient client(@Value("${almadia.servers}") String servers) {
      return AlmadiaClient.connect(servers);
    }
  }

  @Retention(RetentionPolicy.RUNTIME)
  @EmbeddedAlmadia(settings = "auto-create-partitions = 3")
  @interface ServiceTest {}

  @ServiceTest
  static class Base {}

  static class Subclass extends Base {}

  @EmbeddedAlmadia
  static class Plain {}

  @EmbeddedAlmadia(settings = "insecure")
  static class Misspelt {}

  @Autowired AlmadiaClient client;
  @Autowired TestCluster cluster;

  private static ContextCustomizer customizerOf(Class<?> test) {
    return new ClusterCustomizerFactory().createContextCustomizer(test, List.of());
  }

  @RepeatedTest(2)
  void eachTestFindsARunningBrokerWithItsSettings() {
    client.send("orders", "key", "value").join();

    assertThat(client.admin().getTopic("orders").getPartitions()).isEqualTo(3);
    cluster.kill(1);
  }

  @Nested
  class Inner {
    @Test
    void aNestedClassSharesTheBroker(@Autowired TestCluster own) {
      assertThat(own).isSameAs(cluster);
    }
  }

  @Test
  void onlyEqualAnnotationsShareAContextAlsoIfTheyAreInherited() {
    assertThat(customizerOf(Subclass.class))
        .isEqualTo(customizerOf(EmbeddedAlmadiaTest.class))
        .isNotEqualTo(customizerOf(Plain.class));
    assertThat(customizerOf(Application.class)).isNull();
  }

  @Test
  void aSettingWithoutAValueIsRefused() {
    assertThatThrownBy(() -> customizerOf(Misspelt.class)).hasMessageContaining("key=value");
  }

  @Test
  void theClusterClosesAfterTheBeansOfTheApplication() {
    var context = new AnnotationConfigApplicationContext();
    customizerOf(Plain.class).customizeContext(context, null);
    TestCluster own = context.getBeanFactory().getBean(TestCluster.class);
    AtomicBoolean wasOpen = new AtomicBoolean();
    AutoCloseable bean =
        () -> {
          own.heal();
          wasOpen.set(true);
        };
    context.registerBean("bean", AutoCloseable.class, () -> bean);
    context.refresh();

    context.close();

    assertThat(wasOpen).isTrue();
    assertThatThrownBy(own::heal).hasMessageStartingWith("the cluster is closed");
  }
}
