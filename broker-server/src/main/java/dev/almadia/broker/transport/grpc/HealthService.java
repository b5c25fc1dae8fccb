// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.grpc;

import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.protobuf.services.HealthStatusManager;
import java.util.List;
import java.util.function.BooleanSupplier;

/**
 * The gRPC health service, for the whole broker and for each service. A check returns the current
 * state. A watcher sees a change at the next {@link #refresh}. Any thread.
 */
public final class HealthService {
  private final HealthStatusManager statuses = new HealthStatusManager();
  private final List<ServerServiceDefinition> services;
  private final BooleanSupplier isReady;

  /**
   * Creates the service.
   *
   * @param services those of the public port
   * @param isReady whether the broker serves clients
   */
  public HealthService(List<ServerServiceDefinition> services, BooleanSupplier isReady) {
    this.services = services;
    this.isReady = isReady;
    refresh();
  }

  /**
   * Looks again whether the broker is ready. The lock keeps an older result from replacing a newer
   * one.
   */
  public synchronized void refresh() {
    ServingStatus status =
        isReady.getAsBoolean() ? ServingStatus.SERVING : ServingStatus.NOT_SERVING;
    statuses.setStatus(HealthStatusManager.SERVICE_NAME_ALL_SERVICES, status);
    for (ServerServiceDefinition service : services) {
      statuses.setStatus(service.getServiceDescriptor().getName(), status);
    }
  }

  ServerServiceDefinition definition() {
    return ServerInterceptors.intercept(
        statuses.getHealthService(),
        new ServerInterceptor() {
          @Override
          public <Q, R> ServerCall.Listener<Q> interceptCall(
              ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
            refresh();
            return next.startCall(call, headers);
          }
        });
  }
}
