// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker;

import dev.almadia.broker.metrics.Defects;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/** Collects the defects of all brokers that ever ran in a rig, killed ones too. Any thread. */
public final class DefectCheck {
  private record Watched(int brokerId, Defects defects) {}

  private final List<Watched> watched = new ArrayList<>();
  private final List<AssertionError> failures = new ArrayList<>();
  private final Set<String> expected = new TreeSet<>();

  public synchronized void watch(int brokerId, Defects defects) {
    watched.add(new Watched(brokerId, defects));
  }

  public synchronized void addFatal(int brokerId, Throwable cause) {
    failures.add(new AssertionError("broker " + brokerId + " had a fatal error: " + cause, cause));
  }

  /** Allows incidents in this place, and demands at least one. */
  public synchronized void expectIncident(String where) {
    expected.add(where);
  }

  /** Fails with every defect that was not expected. Call it after the brokers have ended. */
  public synchronized void finish() {
    List<AssertionError> found = new ArrayList<>(failures);
    Set<String> missing = new TreeSet<>(expected);
    for (Watched broker : watched) {
      for (Defects.Incident incident : broker.defects().incidents()) {
        missing.remove(incident.where());
        if (!expected.contains(incident.where())) {
          String text =
              "broker %d had an incident in %s: %s"
                  .formatted(broker.brokerId(), incident.where(), incident.cause());
          found.add(new AssertionError(text, incident.cause()));
        }
      }
    }
    missing.forEach(where -> found.add(new AssertionError("there was no incident in " + where)));
    // A handler refers to its broker, and a rig in a static field stays until the JVM ends.
    watched.clear();
    expected.clear();
    failures.clear();
    if (!found.isEmpty()) {
      AssertionError first = found.remove(0);
      found.forEach(first::addSuppressed);
      throw first;
    }
  }
}
