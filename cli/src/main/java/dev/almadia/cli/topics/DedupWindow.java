// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.topics;

import dev.almadia.client.Admin;
import dev.almadia.v1.Topic;

/** A topic's dedup.window. Its settings have 0 both for the default and for off. */
public final class DedupWindow {
  /** The brokers' default, as the command line writes it. */
  static final String BUILT_IN = "10m";

  private static final String FEATURE = "default-dedup";

  private DedupWindow() {}

  /** Whether the topic has neither a window of its own nor switched it off. */
  public static boolean isUnset(Topic topic) {
    return topic.hasSources()
        && topic.getConfig().getDedupWindowMs() == 0
        && !topic.getSources().getOwnList().contains(TopicConfigs.DEDUP_WINDOW);
  }

  static boolean isBuiltIn(Admin admin, Topic topic) {
    return isUnset(topic) && admin.serverInfo().getFeaturesList().contains(FEATURE);
  }

  /** Whether record ids remove duplicates in the topic. */
  public static boolean isOn(Admin admin, Topic topic) {
    return topic.getConfig().getDedupWindowMs() > 0 || isBuiltIn(admin, topic);
  }
}
