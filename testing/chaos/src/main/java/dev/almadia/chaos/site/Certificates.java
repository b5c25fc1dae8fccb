// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.site;

import java.nio.file.Path;
import java.util.List;

/** The certificate directories of a secured site. Any thread. */
public interface Certificates {
  /** The client that runs the workloads. It needs roles, unlike the administrator. */
  String WORKLOAD = "workload";

  /** The client that injects and heals faults. */
  String ADMIN = "admin";

  /** The number of steps that replace the CA. */
  int REPLACEMENT_STEPS = 3;

  /** Issues a broker's certificate, and returns its directory. */
  Path issueBroker(int broker, List<String> hosts);

  /** The directory of {@link #WORKLOAD} or {@link #ADMIN}. */
  Path client(String name);

  /** Replaces all keys and certificates. */
  void renew();

  /** Takes the next step of replacing the CA. */
  void advanceReplacement();
}
