// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator;

import dev.almadia.internal.v1.ReadGroupsResponse;
import dev.almadia.v1.LagSummary;
import java.util.HashMap;
import java.util.Map;

/**
 * The lags in a coordinator's listing. Its groups fit into one message only if a name is sent once,
 * so a lag names its group by its place. Brokers of 0.6.0 send most lags by name.
 */
final class ListedLags {
  private ListedLags() {}

  /** The lags by name. */
  static Map<String, LagSummary> of(ReadGroupsResponse listing) {
    Map<String, LagSummary> lags = new HashMap<>(listing.getLagsMap());
    listing
        .getLagsByPlaceMap()
        .forEach((place, lag) -> lags.put(listing.getGroups(place).getGroup(), lag));
    return lags;
  }
}
