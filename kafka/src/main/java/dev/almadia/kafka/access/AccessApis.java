// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.access;

import static dev.almadia.v1.Permission.PERMISSION_CLUSTER_ADMINISTER;

import dev.almadia.kafka.admin.AdminRequests;
import dev.almadia.kafka.api.Api;
import dev.almadia.kafka.api.ApiHandler;
import dev.almadia.kafka.api.ClusterView;
import java.util.List;
import org.apache.kafka.common.message.AlterClientQuotasRequestData;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData;
import org.apache.kafka.common.message.CreateAclsRequestData;
import org.apache.kafka.common.message.DeleteAclsRequestData;
import org.apache.kafka.common.message.DescribeAclsRequestData;
import org.apache.kafka.common.message.DescribeClientQuotasRequestData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsRequestData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;

/**
 * The table of the APIs for passwords, ACLs and quotas. They need an administrator, or the ACL on
 * the cluster that Kafka demands.
 */
public final class AccessApis {
  private AccessApis() {}

  public static List<Api> of(ClusterView cluster) {
    var passwords = new PasswordHandlers(cluster);
    var acls = new AclHandlers(cluster);
    var quotas = new QuotaHandlers(cluster);
    return List.of(
        row(DescribeUserScramCredentialsRequestData.class, passwords::describe),
        row(AlterUserScramCredentialsRequestData.class, passwords::alter),
        row(DescribeAclsRequestData.class, acls::describe),
        row(CreateAclsRequestData.class, acls::create),
        row(DeleteAclsRequestData.class, acls::delete),
        row(DescribeClientQuotasRequestData.class, quotas::describe),
        row(AlterClientQuotasRequestData.class, quotas::alter));
  }

  private static <Q extends ApiMessage, R extends ApiMessage> Api row(
      Class<Q> type, ApiHandler<Q, R> handler) {
    ApiHandler<Q, R> checked =
        (context, request) -> {
          AdminRequests.requireClusterAccess(context, PERMISSION_CLUSTER_ADMINISTER);
          return handler.handle(context, request);
        };
    return Api.of(type, checked, PERMISSION_CLUSTER_ADMINISTER);
  }

  /**
   * A change needs an administrator in every mode. Kafka's code for a failed login would end the
   * client.
   */
  static ApiError refusal(ApiError error) {
    return error.is(Errors.SASL_AUTHENTICATION_FAILED)
        ? new ApiError(Errors.CLUSTER_AUTHORIZATION_FAILED, error.message())
        : error;
  }
}
