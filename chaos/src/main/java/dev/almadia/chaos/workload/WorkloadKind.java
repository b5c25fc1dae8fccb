// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.workload;

/** A kind of workload. It records every request and response. */
public interface WorkloadKind {
  /** Its name in plans: lower case, with hyphens. */
  String name();

  /** One line for people. */
  String text();

  /** A load that has not begun. */
  Workload create(WorkloadContext context);
}
