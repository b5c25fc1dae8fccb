// SPDX-License-Identifier: Apache-2.0
package dev.almadia.spring;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.ClientOptions;
import dev.almadia.client.ClientTracer;
import dev.almadia.client.ConsumerListener;
import dev.almadia.client.TokenSource;
import dev.almadia.client.micrometer.ConsumerMetrics;
import dev.almadia.client.micrometer.ObservationTracer;
import dev.almadia.client.micrometer.ProducerMetrics;
import dev.almadia.client.micrometer.WorkerMetrics;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.tracing.Tracer;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import org.springframework.boot.actuate.health.HealthIndicator;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

class AutoConfigurationTest {
  private final AtomicReference<ClientOptions> options = new AtomicReference<>();
  private final ClientOptionsCustomizer recorder = builder -> options.set(builder.build());
  private final ApplicationContextRunner application =
      Applications.withoutBrokers().withBean(ClientOptionsCustomizer.class, () -> recorder);

  @Test
  void defaultsAreThoseOfTheClient() {
    new ApplicationContextRunner()
        .withConfiguration(AutoConfigurations.of(AlmadiaAutoConfiguration.class))
        .withBean(ClientOptionsCustomizer.class, () -> recorder)
        .run(context ->
            assertThat(options.get())
                .usingRecursiveComparison()
                .isEqualTo(ClientOptions.of("127.0.0.1:9400")));
  }

  @Test
  void propertiesReachTheClient() {
    application
        .withPropertyValues(
            "almadia.servers=127.0.0.1:1, 127.0.0.1:2",
            "almadia.flush-timeout=7s",
            "almadia.connect-timeout=8s",
            "almadia.tls.enabled=true",
            "almadia.token=secret")
        .run(context -> {
          assertThat(options.get().servers()).hasSize(2);
          assertThat(options.get().name()).isEqualTo("shop");
          assertThat(options.get().timeout()).hasMillis(200);
          assertThat(options.get().flushTimeout()).hasSeconds(7);
          assertThat(options.get().connectTimeout()).hasSeconds(8);
          assertThat(options.get().loadSslContext()).isPresent();
          assertThat(options.get().token().orElseThrow().token()).isEqualTo("secret");
          assertThat(context.getBean(AlmadiaProperties.class).toString()).doesNotContain("secret");
        });
  }

  @Test
  void emptyPropertiesCountAsUnset() {
    application
        .withPropertyValues(
            "almadia.token=", "almadia.token-file=", "almadia.tls.ca=", "almadia.name=")
        .run(context -> {
          assertThat(context).hasNotFailed();
          assertThat(options.get().token()).isEmpty();
          assertThat(options.get().loadSslContext()).isEmpty();
        });
  }

  @Test
  void aTlsFileTurnsTlsOnUnlessItIsDisabled() {
    ApplicationContextRunner withFile =
        application.withPropertyValues("almadia.tls.ca=missing.crt");
    withFile.run(context -> assertThat(context).getFailure().hasMessageContaining("missing.crt"));
    withFile
        .withPropertyValues("almadia.tls.enabled=false")
        .run(context -> assertThat(context).hasNotFailed());
  }

  @Test
  void refusesPropertiesThatContradictOrLackEachOther() {
    application
        .withPropertyValues("almadia.tls.key=tls.key")
        .run(context -> assertThat(context).getFailure().hasMessageContaining("set both"));
    application
        .withPropertyValues("almadia.token=a", "almadia.token-file=b")
        .run(context -> assertThat(context).getFailure().hasMessageContaining("set only one"));
  }

  @Test
  void usesTheApplicationsTokenSource() {
    TokenSource source = () -> "token";
    application
        .withBean(TokenSource.class, () -> source)
        .run(context -> assertThat(options.get().token()).containsSame(source));
  }

  @Test
  void usesTheApplicationsOwnClient() {
    application
        .withBean("own", AlmadiaClient.class, () -> AlmadiaClient.connect("127.0.0.1:1"))
        .run(context -> assertThat(context).getBeanNames(AlmadiaClient.class).containsOnly("own"));
  }

  @Test
  void metersNeedARegistry() {
    application.run(
        context -> assertThat(options.get().consumerListener()).isSameAs(ConsumerListener.NONE));
    application
        .withBean(SimpleMeterRegistry.class, SimpleMeterRegistry::new)
        .run(context -> {
          assertThat(options.get().producerListener()).isInstanceOf(ProducerMetrics.class);
          assertThat(options.get().consumerListener()).isInstanceOf(ConsumerMetrics.class);
          assertThat(options.get().workerListener()).isInstanceOf(WorkerMetrics.class);
        });
  }

  @Test
  void observationsNeedARealTracer() {
    ApplicationContextRunner observed =
        application.withBean(ObservationRegistry.class, ObservationRegistry::create);
    observed
        .withBean(Tracer.class, () -> Tracer.NOOP)
        .run(context -> assertThat(options.get().tracer()).isSameAs(ClientTracer.NONE));
    Object tracer =
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {Tracer.class},
            (proxy, method, arguments) -> method.invoke(Tracer.NOOP, arguments));
    observed
        .withBean(Tracer.class, () -> (Tracer) tracer)
        .run(context -> assertThat(options.get().tracer()).isInstanceOf(ObservationTracer.class));
  }

  @Test
  void healthIsDownWithoutBrokersUnderSpringBoot3() {
    application.run(context ->
        assertThat(context.getBean(HealthIndicator.class).health().getStatus())
            .hasToString("DOWN"));
  }

  @Test
  void healthIsDownWithoutBrokersUnderSpringBoot4() {
    application
        .withClassLoader(new FilteredClassLoader(HealthIndicator.class))
        .run(context -> {
          var indicator =
              context.getBean(org.springframework.boot.health.contributor.HealthIndicator.class);
          assertThat(indicator.health().getStatus()).hasToString("DOWN");
        });
  }

  @Test
  void aPropertyTurnsTheHealthCheckOff() {
    application
        .withPropertyValues("management.health.almadia.enabled=false")
        .run(context -> assertThat(context).doesNotHaveBean("almadiaHealthIndicator"));
  }

  @Test
  void theMetadataDescribesEachProperty() throws Exception {
    Path classes =
        Path.of(
            AlmadiaProperties.class.getProtectionDomain().getCodeSource().getLocation().toURI());
    JsonNode properties =
        new ObjectMapper()
            .readTree(classes.resolve("META-INF/spring-configuration-metadata.json").toFile())
            .get("properties");

    assertThat(properties)
        .allMatch(property -> property.has("description"))
        .extracting(it -> it.get("name").asText() + "=" + it.path("defaultValue").asText())
        .contains(
            "almadia.timeout=10s",
            "almadia.tls.ca=",
            "almadia.listener.auto-startup=true",
            "management.health.almadia.enabled=true");
  }
}
