// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.access;

import com.google.protobuf.ByteString;
import dev.almadia.broker.metadata.core.access.AccessImage;
import dev.almadia.broker.metadata.core.access.Passwords;
import dev.almadia.internal.v1.StoredPassword;
import dev.almadia.kafka.admin.AdminRequests;
import dev.almadia.kafka.api.ClusterView;
import dev.almadia.kafka.api.RequestContext;
import dev.almadia.v1.AccessServiceGrpc;
import dev.almadia.v1.SaltedPassword;
import dev.almadia.v1.ScramMechanism;
import dev.almadia.v1.SetPasswordRequest;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData;
import org.apache.kafka.common.message.AlterUserScramCredentialsResponseData;
import org.apache.kafka.common.message.AlterUserScramCredentialsResponseData.AlterUserScramCredentialsResult;
import org.apache.kafka.common.message.DescribeUserScramCredentialsRequestData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsResponseData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsResponseData.CredentialInfo;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;

/**
 * Answers DescribeUserScramCredentials and AlterUserScramCredentials. Kafka numbers the mechanisms
 * as we do.
 */
record PasswordHandlers(ClusterView cluster) {
  CompletableFuture<DescribeUserScramCredentialsResponseData> describe(
      RequestContext context, DescribeUserScramCredentialsRequestData request) {
    AccessImage access = cluster.image().access();
    List<String> names =
        request.users() == null || request.users().isEmpty()
            ? access.passwords().stream().map(StoredPassword::getName).distinct().toList()
            : request.users().stream().map(user -> user.name()).toList();
    Set<String> duplicates = AdminRequests.duplicates(names, name -> name);
    var response = new DescribeUserScramCredentialsResponseData().setErrorMessage(null);
    for (String name : new LinkedHashSet<>(names)) {
      List<CredentialInfo> infos =
          Passwords.MECHANISMS.stream()
              .map(mechanism -> access.password(name, mechanism))
              .filter(Objects::nonNull)
              .map(stored ->
                  new CredentialInfo()
                      .setMechanism((byte) stored.getMechanismValue())
                      .setIterations(stored.getIterations()))
              .toList();
      Errors error =
          duplicates.contains(name)
              ? Errors.DUPLICATE_RESOURCE
              : infos.isEmpty() ? Errors.RESOURCE_NOT_FOUND : Errors.NONE;
      response
          .results()
          .add(
              new DescribeUserScramCredentialsResponseData.DescribeUserScramCredentialsResult()
                  .setUser(name)
                  .setErrorCode(error.code())
                  .setErrorMessage(error == Errors.NONE ? null : error.message())
                  .setCredentialInfos(error == Errors.NONE ? infos : List.of()));
    }
    return CompletableFuture.completedFuture(response);
  }

  CompletableFuture<AlterUserScramCredentialsResponseData> alter(
      RequestContext context, AlterUserScramCredentialsRequestData request) {
    Map<String, SetPasswordRequest.Builder> changes = new TreeMap<>();
    Function<String, SetPasswordRequest.Builder> changeOf =
        name ->
            changes.computeIfAbsent(name, user -> SetPasswordRequest.newBuilder().setName(user));
    request.deletions().forEach(one -> changeOf.apply(one.name()).addRemovedValue(one.mechanism()));
    request
        .upsertions()
        .forEach(one ->
            changeOf
                .apply(one.name())
                .addSaltedBuilder()
                .setMechanismValue(one.mechanism())
                .setIterations(one.iterations())
                .setSalt(ByteString.copyFrom(one.salt()))
                .setSaltedPassword(ByteString.copyFrom(one.saltedPassword())));
    return AdminRequests.eachPart(
            context,
            changes.values(),
            change ->
                send(context, change.build())
                    .thenApply(done -> resultOf(change.getName(), ApiError.NONE)),
            (change, error) ->
                resultOf(
                    change.getName(),
                    error.is(Errors.INVALID_REQUEST)
                        ? new ApiError(Errors.UNACCEPTABLE_CREDENTIAL, error.message())
                        : AccessApis.refusal(error)))
        .thenApply(new AlterUserScramCredentialsResponseData()::setResults);
  }

  private static CompletableFuture<?> send(RequestContext context, SetPasswordRequest change) {
    List<ScramMechanism> named =
        Stream.concat(
                change.getRemovedList().stream(),
                change.getSaltedList().stream().map(SaltedPassword::getMechanism))
            .toList();
    if (change.getName().isEmpty()) {
      throw Errors.UNACCEPTABLE_CREDENTIAL.exception("The user name must not be empty");
    }
    if (!Passwords.MECHANISMS.containsAll(named)) {
      throw Errors.UNSUPPORTED_SASL_MECHANISM.exception();
    }
    if (!AdminRequests.duplicates(named, mechanism -> mechanism).isEmpty()) {
      throw Errors.DUPLICATE_RESOURCE.exception(
          "A user credential cannot be altered twice in the same request");
    }
    return context
        .invoke(AccessServiceGrpc.getSetPasswordMethod(), change)
        .thenAccept(done -> {
          if (!done.getChanged()) {
            throw Errors.RESOURCE_NOT_FOUND.exception(
                "Attempt to delete a user credential that does not exist");
          }
        });
  }

  private static AlterUserScramCredentialsResult resultOf(String name, ApiError error) {
    return new AlterUserScramCredentialsResult()
        .setUser(name)
        .setErrorCode(error.error().code())
        .setErrorMessage(error.message());
  }
}
