// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.site;

import java.util.List;
import java.util.Map;

/**
 * The resources of one broker.
 *
 * @param entry the prefix of its command line
 * @param environment variables needed for fault injection
 */
record BrokerHost(
    ServerProcess process,
    Disk disk,
    Machine machine,
    List<String> entry,
    Map<String, String> environment) {}
