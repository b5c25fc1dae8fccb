// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.workload;

import java.util.List;

/** A kind of workload. It records every request and response. */
public interface WorkloadKind {
  /** Its name in plans: lower case, with hyphens. */
  String name();

  String text();

  /** The settings that it needs on all brokers, each as {@code name=value}. */
  List<String> brokerSettings();

  /** Whether the brokers need an object store for it. */
  boolean needsObjectStore();

  /** A load that has not begun. */
  Workload create(WorkloadContext context);
}
