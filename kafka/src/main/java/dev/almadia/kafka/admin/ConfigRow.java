// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.admin;

import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.requests.DescribeConfigsResponse.ConfigSource;

/** One config of a topic or broker, as Kafka's clients see it. */
record ConfigRow(
    String name, String value, ConfigDef.Type type, ConfigSource source, String documentation) {}
