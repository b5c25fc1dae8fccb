// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.site;

import java.io.IOException;
import java.time.Duration;
import java.util.Optional;

/** The clock and resource limits of a local broker process. */
record LocalMachine(FaultPage page, Optional<String> clockMissing, Optional<ControlGroup> group)
    implements Machine {
  private interface Change {
    void apply(ControlGroup group) throws IOException;
  }

  @Override
  public void setClock(Duration ahead) {
    page.set(FaultPage.Harm.CLOCK_MILLIS, ahead.toMillis());
  }

  @Override
  public Optional<String> limitsMissing() {
    return group.isPresent()
        ? Optional.empty()
        : Optional.of("needs root and control groups for cpu and memory");
  }

  @Override
  public void limitProcessor(int percent) {
    change(limited -> limited.limitProcessor(percent));
  }

  @Override
  public void limitMemory(long moreBytes) {
    change(limited -> limited.limitMemory(moreBytes));
  }

  private void change(Change change) {
    try {
      change.apply(group.orElseThrow(() -> new IllegalStateException("no control group")));
    } catch (IOException e) {
      throw new SiteException("cannot limit a broker", e);
    }
  }

  @Override
  public void heal() {
    setClock(Duration.ZERO);
    if (group.isPresent()) {
      change(ControlGroup::heal);
    }
  }
}
