// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.mirror;

import com.google.common.primitives.Longs;
import dev.almadia.broker.config.BrokerConfig;
import dev.almadia.broker.config.KafkaConfig;
import dev.almadia.broker.core.MirrorCode;
import dev.almadia.broker.core.MirrorErrors;
import dev.almadia.broker.core.SafeText;
import dev.almadia.broker.mirror.MirrorSource.Kind;
import dev.almadia.broker.routing.Async;
import dev.almadia.v1.MirrorNote;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData.DescribeConfigsResource;
import org.apache.kafka.common.message.ListGroupsResponseData.ListedGroup;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.DescribeAclsRequest;
import org.apache.kafka.common.requests.DescribeAclsResponse;
import org.apache.kafka.common.requests.DescribeConfigsRequest;
import org.apache.kafka.common.requests.DescribeConfigsResponse;

/**
 * Lists what a source has that a mirror does not copy, and its defaults that differ from this
 * broker's. Any thread.
 */
record SourceSurvey(SourceCalls calls, BrokerConfig config, Kind kind, boolean isWhole) {
  CompletableFuture<List<MirrorNote>> run() {
    return calls
        .metadata(List.of("_schemas"))
        .thenCompose(metadata -> {
          List<CompletableFuture<List<MirrorNote>>> parts = new ArrayList<>();
          metadata
              .brokers()
              .forEach(broker ->
                  parts.add(
                      orNote(
                          shareGroups(SourceCalls.addressOf(broker)),
                          MirrorCode.SOURCE_UNREACHABLE,
                          "a broker that the source announces cannot be asked")));
          parts.add(orNote(acls(), MirrorCode.NOT_MIRRORED, "the source's ACLs cannot be counted"));
          parts.add(
              orNote(
                  defaults(metadata.brokers().iterator().next()),
                  MirrorCode.DIFFERS,
                  "the source's defaults, such as topic creation, cannot be compared"));
          boolean hasSchemas = metadata.topics().stream().anyMatch(topic -> topic.errorCode() == 0);
          return Async.all(parts)
              .thenApply(all -> {
                List<MirrorNote> notes = new ArrayList<>();
                all.forEach(notes::addAll);
                notes.addAll(general(hasSchemas));
                return notes;
              });
        });
  }

  /** What holds for every source of this kind. */
  private List<MirrorNote> general(boolean hasSchemaTopic) {
    List<MirrorNote> notes = new ArrayList<>();
    if (hasSchemaTopic) {
      notes.add(
          MirrorCode.NOT_MIRRORED.note(
              "the source has a registry's topic _schemas; copy the registry with 'almadia schemas import'"));
    } else if (kind != Kind.ALMADIA || !isWhole) {
      notes.add(
          MirrorCode.NOT_MIRRORED.note(
              "schemas are copied only in a whole mirror of Almadia; copy a registry with 'almadia schemas import'"));
    }
    notes.add(
        MirrorCode.NOT_MIRRORED.note(
            "ACLs, quotas and users are not mirrored automatically; copy them with 'almadia mirrors copy-access'"));
    notes.add(
        MirrorCode.NOT_MIRRORED.note(
            "producers' sequences and record ids are not mirrored, so a resend across the move is a duplicate"));
    if (kind == Kind.KAFKA) {
      notes.add(
          MirrorCode.NOT_MIRRORED.note(
              "the configs of consumer groups, such as consumer.session.timeout.ms, are not mirrored; set them here with kafka-configs.sh"));
      notes.add(
          MirrorCode.DIFFERS.note(
              "producers are refused here if their compression.zstd.level is above 19; records that the source has are copied"));
    }
    return notes;
  }

  private static CompletableFuture<List<MirrorNote>> orNote(
      CompletableFuture<List<MirrorNote>> part, MirrorCode code, String what) {
    return SourceCalls.guarded(part)
        .exceptionally(thrown -> List.of(code.note(what + ": " + Async.errorOf(thrown).message())));
  }

  private static void demandNoError(short code) {
    if (code != 0) {
      throw MirrorErrors.ofSource(
          MirrorCode.SOURCE_REFUSED.note("the source answers " + Errors.forCode(code).name()));
    }
  }

  private CompletableFuture<List<MirrorNote>> shareGroups(String address) {
    return GroupListing.list(calls, address)
        .thenApply(groups -> {
          String names =
              groups.stream()
                  .filter(GroupListing::isShareGroup)
                  .map(ListedGroup::groupId)
                  .sorted()
                  .collect(Collectors.joining(", "));
          return names.isEmpty() || isWhole
              ? List.of()
              : List.of(
                  MirrorCode.NOT_MIRRORED.note(
                      "this mirror is not whole, so share groups and queue groups are not mirrored: "
                          + SafeText.of(names)));
        });
  }

  private CompletableFuture<List<MirrorNote>> acls() {
    return calls
        .callAny(new DescribeAclsRequest.Builder(AclBindingFilter.ANY), DescribeAclsResponse.class)
        .thenApply(response -> {
          if (response.data().errorCode() != Errors.SECURITY_DISABLED.code()) {
            demandNoError(response.data().errorCode());
          }
          long count = response.acls().stream().mapToLong(resource -> resource.acls().size()).sum();
          return count == 0
              ? List.of()
              : List.of(MirrorCode.NOT_MIRRORED.note("ACLs on the source: " + count));
        });
  }

  private CompletableFuture<List<MirrorNote>> defaults(
      MetadataResponseData.MetadataResponseBroker broker) {
    var resource =
        new DescribeConfigsResource()
            .setResourceType(ConfigResource.Type.BROKER.id())
            .setResourceName(String.valueOf(broker.nodeId()))
            .setConfigurationKeys(null);
    var request =
        new DescribeConfigsRequest.Builder(
            new DescribeConfigsRequestData().setResources(List.of(resource)));
    return calls
        .call(SourceCalls.addressOf(broker), request, DescribeConfigsResponse.class)
        .thenApply(response -> {
          var result = response.data().results().get(0);
          demandNoError(result.errorCode());
          Map<String, String> values = new HashMap<>();
          result.configs().stream()
              .filter(one -> one.value() != null)
              .forEach(one -> values.put(one.name(), SafeText.of(one.value())));
          return compare(values).stream().map(MirrorCode.DIFFERS::note).toList();
        });
  }

  private List<String> compare(Map<String, String> source) {
    KafkaConfig kafka = config.kafka();
    List<String> differences = new ArrayList<>();
    if (kafka.listen() == null) {
      differences.add("the Kafka port is off here; Kafka's clients need the setting kafka-listen");
    }
    if ("true".equals(source.get("auto.create.topics.enable"))
        && kafka.autoCreatePartitions() == 0) {
      differences.add(
          "the source creates a topic when a client asks for it, and this cluster does not; set kafka-auto-create-partitions to "
              + source.getOrDefault("num.partitions", "1")
              + " after the move");
    }
    Long timeoutMs = Longs.tryParse(source.getOrDefault("transaction.max.timeout.ms", ""));
    if (timeoutMs != null && timeoutMs > kafka.transactionTimeoutMsMax()) {
      differences.add(
          "transactions may stay open for "
              + timeoutMs
              + " ms on the source, and for "
              + kafka.transactionTimeoutMsMax()
              + " ms here");
    }
    Map<String, String> usual =
        Map.of(
            "log.cleanup.policy",
            "delete",
            "log.message.timestamp.type",
            "CreateTime",
            "log.retention.bytes",
            "-1",
            "log.retention.hours",
            "168",
            "log.retention.minutes",
            "10080",
            "log.retention.ms",
            "604800000");
    new TreeMap<>(usual)
        .forEach((name, value) -> {
          if (!source.getOrDefault(name, value).equals(value)) {
            differences.add(
                "the source has "
                    + name
                    + "="
                    + source.get(name)
                    + "; mirrored topics keep that, and topics that are created here get "
                    + value);
          }
        });
    return differences;
  }
}
