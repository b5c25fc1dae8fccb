// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.recordid;

/**
 * A topic's deduplication window at one metadata revision. Brokers learn of changes at different
 * times, so each entry stores the setting that its leader used, and the newest revision wins.
 *
 * @param revision metadata index of the change; 0 before any relevant change
 * @param windowMs length of the window; 0 turns deduplication off
 */
public record DedupSetting(long revision, long windowMs) {
  /** The setting of a topic that never had deduplication. */
  public static final DedupSetting NEVER = new DedupSetting(0, 0);

  public DedupSetting {
    if (revision < 0 || windowMs < 0) {
      throw new IllegalArgumentException("a window of " + windowMs + " ms, revision " + revision);
    }
  }

  /**
   * The newer of two. The default window begins without a change of its topic, so at one revision a
   * window is newer than none.
   */
  DedupSetting newest(DedupSetting other) {
    return other.revision > revision || (other.revision == revision && !isOn()) ? other : this;
  }

  /** Whether deduplication by record id is on. */
  boolean isOn() {
    return windowMs > 0;
  }
}
