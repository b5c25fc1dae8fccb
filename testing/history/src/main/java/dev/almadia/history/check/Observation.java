// SPDX-License-Identifier: Apache-2.0
package dev.almadia.history.check;

import dev.almadia.history.Call;
import dev.almadia.history.Value;

/** A value at an offset, and the call that observed it. */
record Observation(long offset, Value value, Call call) {
  @Override
  public String toString() {
    return value + " (" + call + ")";
  }
}
