// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.api;

import dev.almadia.v1.Permission;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.Set;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;

/**
 * One row of the table of APIs. The port serves all of its stable versions.
 *
 * @param permissions those that the handler checks; asking for another one is a defect
 */
public record Api(ApiKeys key, Set<Permission> permissions, ApiHandler<ApiMessage, ?> handler) {
  /** An API whose handler checks these permissions for each resource in a request. */
  public static <Q extends ApiMessage, R extends ApiMessage> Api of(
      Class<Q> type, ApiHandler<Q, R> handler, Permission first, Permission... more) {
    Api open = forAnyPrincipal(type, handler);
    return new Api(open.key, EnumSet.of(first, more), open.handler);
  }

  /** An API that touches no resource. A secured cluster still demands credentials. */
  public static <Q extends ApiMessage, R extends ApiMessage> Api forAnyPrincipal(
      Class<Q> type, ApiHandler<Q, R> handler) {
    ApiKeys key =
        Arrays.stream(ApiKeys.values())
            .filter(api -> type.getSimpleName().equals(api.name + "RequestData"))
            .findAny()
            .orElseThrow();
    return new Api(
        key,
        Set.of(),
        (context, request) ->
            handler.handle(context, type.cast(request)).thenApply(answer -> answer));
  }
}
