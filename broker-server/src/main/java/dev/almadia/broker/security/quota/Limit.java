// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.security.quota;

import dev.almadia.v1.PrincipalQuota;
import java.util.Locale;

/** The fields of a quota that each broker enforces by itself. */
enum Limit {
  IN_BYTES_PER_SECOND,
  OUT_BYTES_PER_SECOND,
  REQUESTS_PER_SECOND,
  MAX_CONNECTIONS,
  MAX_CALLS;

  /** The field's value; 0 means no limit. */
  long of(PrincipalQuota quota) {
    return switch (this) {
      case IN_BYTES_PER_SECOND -> quota.getInBytesPerSecond();
      case OUT_BYTES_PER_SECOND -> quota.getOutBytesPerSecond();
      case REQUESTS_PER_SECOND -> quota.getRequestsPerSecond();
      case MAX_CONNECTIONS -> quota.getMaxConnections();
      case MAX_CALLS -> quota.getMaxCalls();
    };
  }

  String fieldName() {
    return name().toLowerCase(Locale.ROOT);
  }
}
