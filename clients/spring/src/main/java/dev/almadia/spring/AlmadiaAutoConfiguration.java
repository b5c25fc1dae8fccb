// SPDX-License-Identifier: Apache-2.0
package dev.almadia.spring;

import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.ClientOptions;
import dev.almadia.client.TokenSource;
import dev.almadia.client.micrometer.ConsumerMetrics;
import dev.almadia.client.micrometer.ObservationTracer;
import dev.almadia.client.micrometer.ProducerMetrics;
import dev.almadia.client.micrometer.WorkerMetrics;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.tracing.Tracer;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.core.annotation.Order;
import org.springframework.core.env.Environment;

/**
 * The beans of the starter. Mappers and registries are looked up when a bean needs them, and not by
 * conditions. So the order of auto-configurations, whose names differ between the lines of Spring
 * Boot, does not matter.
 */
@AutoConfiguration
@EnableConfigurationProperties(AlmadiaProperties.class)
@Import({Boot3HealthConfiguration.class, Boot4HealthConfiguration.class})
public final class AlmadiaAutoConfiguration {
  AlmadiaAutoConfiguration() {}

  /** Spring closes it after the listeners and the web server have stopped. */
  @Bean
  @ConditionalOnMissingBean
  AlmadiaClient almadiaClient(
      AlmadiaProperties properties,
      Environment environment,
      ObjectProvider<TokenSource> tokens,
      ObjectProvider<ClientOptionsCustomizer> customizers) {
    ClientOptions.Builder options =
        properties.toOptions(environment.getProperty("spring.application.name", ""));
    tokens.ifAvailable(options::token);
    customizers.orderedStream().forEach(customizer -> customizer.customize(options));
    return AlmadiaClient.connect(options.build());
  }

  @Bean
  @ConditionalOnMissingBean
  PayloadConverter almadiaPayloadConverter(BeanFactory beans, Environment environment) {
    return new DefaultPayloadConverter(beans, environment);
  }

  @Bean
  @ConditionalOnMissingBean
  AlmadiaTemplate almadiaTemplate(AlmadiaClient client, PayloadConverter converter) {
    return new AlmadiaTemplate(client, converter);
  }

  @Bean
  TopicCreator almadiaTopicCreator(
      AlmadiaClient client, ObjectProvider<NewTopic> topics, ObjectProvider<NewQueue> queues) {
    return new TopicCreator(client, topics, queues);
  }

  @Bean
  AlmadiaListeners almadiaListeners(
      ConfigurableListableBeanFactory beans,
      Environment environment,
      AlmadiaClient client,
      PayloadConverter converter,
      AlmadiaProperties properties) {
    return new AlmadiaListeners(
        new EndpointFactory(beans, environment, client, converter),
        properties.listener().autoStartup());
  }

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(MeterRegistry.class)
  static class MetricsConfiguration {
    /** It runs before the application's customizers, which can replace these listeners. */
    @Bean
    @Order(0)
    ClientOptionsCustomizer almadiaMetrics(ObjectProvider<MeterRegistry> registries) {
      return options ->
          registries.ifUnique(registry ->
              options
                  .producerListener(new ProducerMetrics(registry))
                  .consumerListener(new ConsumerMetrics(registry))
                  .workerListener(new WorkerMetrics(registry)));
    }
  }

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(Tracer.class)
  static class TracingConfiguration {
    /** An observation of each record has a cost, which only a real tracer repays. */
    @Bean
    @Order(0)
    @SuppressWarnings("ReferenceEquality")
    ClientOptionsCustomizer almadiaTracing(
        ObjectProvider<Tracer> tracers, ObjectProvider<ObservationRegistry> registries) {
      return options -> {
        if (tracers.stream().anyMatch(tracer -> tracer != Tracer.NOOP)) {
          registries.ifUnique(registry -> options.tracer(new ObservationTracer(registry)));
        }
      };
    }
  }
}
