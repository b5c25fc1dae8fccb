// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage.objects;

import java.io.IOException;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.security.GeneralSecurityException;
import java.util.Objects;
import software.amazon.awssdk.awscore.exception.AwsServiceException;
import software.amazon.awssdk.core.exception.ApiCallAttemptTimeoutException;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.services.s3.model.S3Exception;

/**
 * Names the cause of a failed request. It leaves out the store's own text, which may repeat the key
 * or the token.
 */
final class S3Errors {
  private S3Errors() {}

  /** Translates the failure of a request that needs a permission, such as s3:GetObject. */
  static ObjectStoreException of(SdkException failure, String permission, String key) {
    if (!(failure instanceof AwsServiceException answer) || answer.awsErrorDetails() == null) {
      return unanswered(failure);
    }
    String code =
        Objects.requireNonNullElse(answer.awsErrorDetails().errorCode(), "").replaceAll("\\W", "");
    String advice =
        switch (code) {
          case "NoSuchBucket" -> "the bucket does not exist; create it, or correct object-store";
          case "InvalidAccessKeyId" ->
              "the store does not know the access key; check object-credentials";
          case "SignatureDoesNotMatch" -> "the secret key is wrong; check object-credentials";
          case "ExpiredToken", "InvalidToken", "InvalidIdentityToken" ->
              "the token has expired or is wrong; check object-credentials";
          case "AuthorizationHeaderMalformed",
              "PermanentRedirect",
              "IllegalLocationConstraintException",
              "InvalidRegion" ->
              "the bucket is in another region; correct object-region";
          case "AccessDenied" ->
              answer instanceof S3Exception
                  ? "the key lacks the permission " + permission
                  : "the role cannot be assumed";
          case "RequestTimeTooSkewed" -> "this machine's clock differs too much from the store's";
          case "InvalidObjectState" ->
              "the object " + key + " is archived; the bucket must have no archive rule";
          case "BadDigest" -> "the bytes were changed on their way";
          default ->
              answer.statusCode() == 429 || answer.statusCode() >= 500
                  ? "the store is overloaded or failing"
                  : "the request was refused; is object-endpoint an S3 server?";
        };
    return switch (code) {
      case "NoSuchKey" -> ObjectStoreException.notFound(key);
      case "InvalidRange" -> ObjectStoreException.damaged(key, "it is too short");
      default ->
          ObjectStoreException.unavailable(
              advice + " (" + (answer.statusCode() + " " + code).strip() + ")");
    };
  }

  private static ObjectStoreException unanswered(SdkException failure) {
    Throwable root = failure;
    while (root.getCause() != null && !(root instanceof ObjectStoreException)) {
      root = root.getCause();
    }
    if (root instanceof ObjectStoreException known) {
      return known;
    }
    String why = String.valueOf(root.getMessage()).lines().findFirst().orElse("");
    return ObjectStoreException.unavailable(
        failure instanceof ApiCallAttemptTimeoutException || root instanceof SocketTimeoutException
            ? "it does not answer in time"
            : root instanceof UnknownHostException
                ? "its host is unknown; check object-endpoint and object-region"
                : root instanceof IOException || root instanceof GeneralSecurityException
                    ? "it cannot be reached (" + why + "); check that it runs, and object-endpoint"
                    : root instanceof SdkException
                        ? why
                        : "its answer is not understood; is object-endpoint an S3 server?");
  }
}
