// SPDX-License-Identifier: Apache-2.0
package dev.almadia.spring;

import dev.almadia.client.AlmadiaClient;
import org.springframework.boot.actuate.autoconfigure.health.ConditionalOnEnabledHealthIndicator;
import org.springframework.boot.actuate.health.Health;
import org.springframework.boot.actuate.health.HealthIndicator;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** The health indicator for Spring Boot 3.5. */
@Configuration(proxyBeanMethods = false)
@ConditionalOnClass({HealthIndicator.class, ConditionalOnEnabledHealthIndicator.class})
@ConditionalOnEnabledHealthIndicator("almadia")
class Boot3HealthConfiguration {
  @Bean
  @ConditionalOnMissingBean(name = "almadiaHealthIndicator")
  HealthIndicator almadiaHealthIndicator(AlmadiaClient client, AlmadiaListeners listeners) {
    return () -> {
      HealthReport report = HealthReport.of(client, listeners);
      return (report.isUp() ? Health.up() : Health.down()).withDetails(report.details()).build();
    };
  }
}
