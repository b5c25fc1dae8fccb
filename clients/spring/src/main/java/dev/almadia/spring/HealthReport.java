// SPDX-License-Identifier: Apache-2.0
package dev.almadia.spring;

import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.AlmadiaException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionException;

/** The result of a health check, in a form that both lines of Spring Boot can show. */
record HealthReport(boolean isUp, Map<String, Object> details) {
  /**
   * Asks a broker, which takes at most the client's timeout. Every principal may make that call.
   */
  static HealthReport of(AlmadiaClient client, AlmadiaListeners listeners) {
    Map<String, Object> details = new LinkedHashMap<>();
    boolean isUp = true;
    try {
      details.put("version", client.admin().serverInfo().getVersion());
    } catch (AlmadiaException e) {
      isUp = false;
      details.put("error", e.where() + ": " + e.getMessage());
    }
    List<Map<String, Object>> members =
        listeners.running().stream().map(HealthReport::describe).toList();
    details.put("listeners", members);
    return new HealthReport(
        isUp && members.stream().noneMatch(member -> member.containsKey("error")), details);
  }

  private static Map<String, Object> describe(AlmadiaListeners.Running running) {
    Map<String, Object> details = new LinkedHashMap<>();
    details.put("method", running.endpoint().method().toString());
    details.put("group", running.endpoint().group());
    try {
      var unused = running.member().ended().getNow(null);
    } catch (CompletionException e) {
      details.put("error", String.valueOf(e.getCause()));
    }
    List<String> stopped =
        running.member().stoppedPartitions().get().stream()
            .map(partition -> partition.getTopic() + "/" + partition.getPartition())
            .toList();
    if (!stopped.isEmpty()) {
      details.put("stoppedPartitions", stopped);
    }
    return details;
  }
}
