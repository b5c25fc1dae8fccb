// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core.topics;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Errors;

/** Limits and errors shared by all paged requests. */
public final class PageRules {
  /** Items on a page if the request does not say. */
  public static final int SIZE_DEFAULT = 1_000;

  /** Most items on a page. */
  public static final int SIZE_MAX = 10_000;

  private PageRules() {}

  /** Validates a page size; 0 means unspecified. */
  public static Decision<Ok> check(int pageSize) {
    return pageSize < 0 || pageSize > SIZE_MAX
        ? Decision.refuse(
            Errors.invalid("page_size", String.valueOf(pageSize), "must be from 0 to " + SIZE_MAX))
        : Decision.ok();
  }

  /** The error for a token that this list did not issue. */
  public static BrokerError badToken(String token) {
    return Errors.invalid("page_token", token, "must be the next_page_token of an earlier answer");
  }
}
