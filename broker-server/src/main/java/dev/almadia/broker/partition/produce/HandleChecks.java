// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.produce;

import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.internal.v1.TransactionHandle;
import java.util.concurrent.CompletableFuture;

/**
 * The check that a transaction's handle must pass before records are staged with it. Any thread.
 */
public interface HandleChecks {
  /** Fails for a handle that no broker can have issued. */
  CompletableFuture<?> checkHandle(TransactionHandle handle, CallContext call);
}
