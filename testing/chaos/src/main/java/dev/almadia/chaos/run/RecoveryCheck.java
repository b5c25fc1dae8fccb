// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.run;

import dev.almadia.chaos.site.Site;
import dev.almadia.client.Admin;
import dev.almadia.client.AlmadiaException;
import dev.almadia.v1.Finding;
import dev.almadia.v1.GetClusterHealthResponse;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/**
 * Waits until a cluster has fully recovered, since an earlier next fault could destroy a majority.
 * Its methods describe what is still missing in one line, which is empty on success.
 */
final class RecoveryCheck {
  /** On a small machine the brokers start one after the other. */
  private static final long READY_MILLIS_MAX = 90_000;

  /** A broker with an empty disk gets all replicas anew. */
  private static final long WHOLE_MILLIS_MAX = 180_000;

  private static final long LOOK_MILLIS = 100;

  private final Site site;
  private final Admin admin;

  RecoveryCheck(Site site, Admin admin) {
    this.site = site;
    this.admin = admin;
  }

  /** Waits until every broker serves clients. */
  String awaitReady() throws InterruptedException {
    return await(READY_MILLIS_MAX, this::notReady);
  }

  /** Waits until the cluster reports no health findings. */
  String awaitWhole() throws InterruptedException {
    return await(WHOLE_MILLIS_MAX, this::notWhole);
  }

  private static String await(long millisMax, Supplier<String> look) throws InterruptedException {
    long startNanos = System.nanoTime();
    String missing = look.get();
    while (!missing.isEmpty()) {
      if (System.nanoTime() - startNanos > millisMax * 1_000_000) {
        return missing + " after " + millisMax / 1_000 + " s";
      }
      Thread.sleep(LOOK_MILLIS);
      missing = look.get();
    }
    return "";
  }

  private String notReady() {
    List<Integer> missing =
        site.brokers().stream().filter(broker -> !site.isReady(broker)).toList();
    return missing.isEmpty() ? "" : "brokers " + missing + " are not ready";
  }

  private String notWhole() {
    try {
      GetClusterHealthResponse health = admin.health();
      if (health.getHealthy() || health.getFindingsCount() == 0) {
        return "";
      }
      // The worst finding is often only the effect of a milder one, so each code gets its first.
      Map<String, String> byCode = new LinkedHashMap<>();
      for (Finding one : health.getFindingsList()) {
        byCode.putIfAbsent(
            one.getCode(), one.getCode() + " " + one.getResource() + ": " + one.getMessage());
      }
      return String.join(" | ", byCode.values());
    } catch (AlmadiaException e) {
      return "no broker reports the cluster's health: " + e.getMessage();
    }
  }
}
