// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka;

import dev.almadia.broker.security.quota.Quotas;
import dev.almadia.kafka.port.Charge;
import org.apache.kafka.common.protocol.ApiKeys;

/**
 * Charges a request to the accounts that the gRPC port uses. Byte rates delay only Produce and
 * fetches, so heartbeats go on.
 */
final class QuotaCharge implements Charge {
  private final ApiKeys api;
  private final Quotas.Usage usage;

  QuotaCharge(ApiKeys api, Quotas.Usage usage) {
    this.api = api;
    this.usage = usage;
    usage.requests.reserve();
    if (api == ApiKeys.PRODUCE) {
      usage.in.reserve();
    }
  }

  @Override
  public long waitMs() {
    long bytesWaitMs =
        switch (api) {
          case PRODUCE -> usage.in.waitMs();
          case FETCH, SHARE_FETCH -> usage.out.waitMs();
          default -> 0;
        };
    return Math.max(usage.requests.waitMs(), bytesWaitMs);
  }

  @Override
  public int readBytesMax() {
    return (int) Math.min(Integer.MAX_VALUE, usage.readBytesMax());
  }

  @Override
  public void onRequest(int bytes) {
    usage.requests.charge(1);
    if (api == ApiKeys.PRODUCE) {
      usage.in.charge(bytes);
    }
  }

  @Override
  public void onResponse(int bytes) {
    if (api == ApiKeys.FETCH || api == ApiKeys.SHARE_FETCH) {
      usage.out.charge(bytes);
    }
  }

  @Override
  public void close() {
    usage.close();
  }
}
