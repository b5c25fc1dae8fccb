// SPDX-License-Identifier: Apache-2.0
package dev.almadia.history;

/** The outcome of a write, as known to its client. */
public enum Outcome {
  /** It was done. */
  APPLIED,
  /** It was not done and never will be. */
  NOT_APPLIED,
  /** The client crashed, gave up, or got an error that leaves the outcome open. */
  UNKNOWN
}
