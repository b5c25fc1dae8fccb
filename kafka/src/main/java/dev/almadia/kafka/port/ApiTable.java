// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.port;

import dev.almadia.broker.core.SafeText;
import dev.almadia.kafka.api.Api;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.ApiVersionsResponseData.ApiVersion;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiVersionsRequest;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The APIs that the port serves. It answers ApiVersions. Any thread. */
final class ApiTable {
  private static final Logger LOG = LoggerFactory.getLogger(ApiTable.class);

  /** The port answers these itself, also before authentication. */
  private static final Set<ApiKeys> HANDSHAKE =
      EnumSet.of(ApiKeys.API_VERSIONS, ApiKeys.SASL_HANDSHAKE, ApiKeys.SASL_AUTHENTICATE);

  private static final int LOGGED_CLIENTS_MAX = 100;

  /** Kafka's features. Consoles derive the release, 4.0, from the first. */
  private static final List<KafkaFeature> FEATURES =
      List.of(
          new KafkaFeature("metadata.version", 25),
          new KafkaFeature("group.version", 1),
          new KafkaFeature("share.version", 1),
          new KafkaFeature("transaction.version", 2));

  private record KafkaFeature(String name, int level) {}

  private final Map<ApiKeys, Api> apis = new EnumMap<>(ApiKeys.class);
  private final Set<String> loggedClients = ConcurrentHashMap.newKeySet();
  private final PortHost host;

  ApiTable(List<Api> rows, PortHost host) {
    this.host = host;
    for (Api api : rows) {
      if (apis.containsKey(api.key()) || HANDSHAKE.contains(api.key())) {
        throw new IllegalArgumentException(api.key() + " has two handlers");
      }
      apis.put(api.key(), api);
    }
  }

  boolean isServed(ApiKeys key) {
    return apis.containsKey(key) || HANDSHAKE.contains(key);
  }

  /** The row of a served API; null for those of the handshake. */
  @Nullable Api get(ApiKeys key) {
    return apis.get(key);
  }

  ApiVersionsResponseData versions(ApiVersionsRequest request) {
    if (request.hasUnsupportedRequestVersion()) {
      throw Errors.UNSUPPORTED_VERSION.exception();
    }
    if (!request.isValid()) {
      throw Errors.INVALID_REQUEST.exception();
    }
    ApiVersionsRequestData client = request.data();
    if (client.clusterId() != null && !host.isNode(client.clusterId(), client.nodeId())) {
      throw Errors.REBOOTSTRAP_REQUIRED.exception();
    }
    logOnce(SafeText.of(client.clientSoftwareName() + " " + client.clientSoftwareVersion()));
    var response = new ApiVersionsResponseData();
    for (ApiKeys key : ApiKeys.values()) {
      if (isServed(key) && !isHidden(key, client)) {
        // librdkafka does not compress unless Produce is announced from version 0 (KAFKA-18659).
        short oldest = key == ApiKeys.PRODUCE ? 0 : key.oldestVersion();
        response
            .apiKeys()
            .add(
                new ApiVersion()
                    .setApiKey(key.id)
                    .setMinVersion(oldest)
                    .setMaxVersion(key.latestVersion(false)));
      }
    }
    response.setFinalizedFeaturesEpoch(host.featureLevel());
    for (KafkaFeature feature : FEATURES) {
      short level = (short) feature.level();
      response
          .supportedFeatures()
          .add(
              new ApiVersionsResponseData.SupportedFeatureKey()
                  .setName(feature.name())
                  .setMinVersion(level)
                  .setMaxVersion(level));
      response
          .finalizedFeatures()
          .add(
              new ApiVersionsResponseData.FinalizedFeatureKey()
                  .setName(feature.name())
                  .setMinVersionLevel(level)
                  .setMaxVersionLevel(level));
    }
    return response;
  }

  /**
   * Mirrors use Kafka's Java client, and they recognize Almadia by this missing API. Others are
   * told of it, because franz-go would take a broker without it for Kafka 0.11.
   */
  private static boolean isHidden(ApiKeys key, ApiVersionsRequestData client) {
    return key == ApiKeys.ALTER_REPLICA_LOG_DIRS
        && client.clientSoftwareName().equals("apache-kafka-java");
  }

  private void logOnce(String software) {
    if (!software.isBlank()
        && loggedClients.size() < LOGGED_CLIENTS_MAX
        && loggedClients.add(software)) {
      LOG.info("first connection of Kafka client {}", software);
    }
  }
}
