// SPDX-License-Identifier: Apache-2.0
package dev.almadia.spring;

import dev.almadia.client.AlmadiaClient;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.health.autoconfigure.contributor.ConditionalOnEnabledHealthIndicator;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** The health indicator for Spring Boot 4, which has the same types in other packages. */
@Configuration(proxyBeanMethods = false)
@ConditionalOnClass(HealthIndicator.class)
@ConditionalOnEnabledHealthIndicator("almadia")
class Boot4HealthConfiguration {
  @Bean
  @ConditionalOnMissingBean(name = "almadiaHealthIndicator")
  HealthIndicator almadiaHealthIndicator(AlmadiaClient client, AlmadiaListeners listeners) {
    return () -> {
      HealthReport report = HealthReport.of(client, listeners);
      return (report.isUp() ? Health.up() : Health.down()).withDetails(report.details()).build();
    };
  }
}
