// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.admin;

import static org.apache.kafka.common.config.ConfigDef.Type.LIST;

import dev.almadia.broker.cluster.KafkaAdminCalls;
import dev.almadia.broker.config.BrokerConfig;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.topics.TopicDefaultsCommands;
import dev.almadia.broker.metadata.core.topics.Topics;
import dev.almadia.broker.transport.grpc.Statuses;
import dev.almadia.kafka.api.ClusterView;
import dev.almadia.kafka.api.RequestContext;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.Permission;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicDefaults;
import dev.almadia.v1.TopicServiceGrpc;
import dev.almadia.v1.UpdateTopicDefaultsRequest;
import dev.almadia.v1.UpdateTopicRequest;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.AlterConfigOp.OpType;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.InvalidConfigurationException;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.AlterConfigsResponseData;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData.DescribeConfigsResource;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResourceResult;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResult;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsSynonym;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterableConfig;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData;
import org.apache.kafka.common.message.ListConfigResourcesRequestData;
import org.apache.kafka.common.message.ListConfigResourcesResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.common.requests.DescribeConfigsResponse.ConfigSource;
import org.apache.kafka.common.requests.DescribeConfigsResponse.ConfigType;
import org.jspecify.annotations.Nullable;

/**
 * Answers ListConfigResources, DescribeConfigs, AlterConfigs and IncrementalAlterConfigs. Only the
 * configs of topics and groups, and the cluster-wide defaults of topics, can change.
 */
final class ConfigHandlers {
  /** Attempts of a change that races with other changes of its resource. */
  private static final int ATTEMPTS_MAX = 10;

  private static final long RETRY_MS = 50;

  /** A request for more resources gets each once, so that repeats cannot inflate the response. */
  private static final int REPEATS_MAX = 100;

  private static final Set<Byte> LISTED_TYPES =
      Stream.of(ConfigResource.Type.values())
          .filter(type -> type != ConfigResource.Type.UNKNOWN)
          .map(ConfigResource.Type::id)
          .collect(Collectors.toUnmodifiableSet());

  private final ClusterView cluster;
  private final BrokerConfig settings;
  private final KafkaAdminCalls gate;
  private final TopicConfigMapping configs;
  private final GroupConfigs groups;

  private record Resource(byte type, String name) implements Comparable<Resource> {
    @Override
    public int compareTo(Resource other) {
      return type == other.type ? name.compareTo(other.name) : Byte.compare(type, other.type);
    }
  }

  /**
   * The change of one resource. If it replaces, the configs that it does not name return to their
   * defaults.
   */
  private record Change(Resource resource, Collection<AlterableConfig> edits, boolean replaces) {}

  ConfigHandlers(
      ClusterView cluster,
      BrokerConfig settings,
      KafkaAdminCalls gate,
      TopicConfigMapping configs,
      GroupConfigs groups) {
    this.groups = groups;
    this.cluster = cluster;
    this.settings = settings;
    this.gate = gate;
    this.configs = configs;
  }

  /** It lists topics, brokers, and groups with configs. Version 0 asks for client metrics alone. */
  CompletableFuture<ListConfigResourcesResponseData> list(
      RequestContext context, ListConfigResourcesRequestData request) {
    AdminRequests.requireClusterAccess(context, Permission.PERMISSION_CLUSTER_DESCRIBE);
    Set<Byte> types =
        request.resourceTypes().isEmpty() && context.version() > 0
            ? LISTED_TYPES
            : new HashSet<>(request.resourceTypes());
    if (!LISTED_TYPES.containsAll(types)) {
      throw Errors.UNSUPPORTED_VERSION.exception("Unknown resource type.");
    }
    CompletableFuture<Set<String>> configured =
        types.contains(ConfigResource.Type.GROUP.id())
            ? groups.configured()
            : CompletableFuture.completedFuture(Set.of());
    return configured.thenApplyAsync(names -> listOf(context, types, names), context.executor());
  }

  private ListConfigResourcesResponseData listOf(
      RequestContext context, Set<Byte> types, Set<String> groupNames) {
    Stream<Resource> topics =
        cluster.topics().stream()
            .filter(topic -> context.shows(Permission.PERMISSION_TOPIC_DESCRIBE, topic.name()))
            .map(topic -> new Resource(ConfigResource.Type.TOPIC.id(), topic.name()));
    Stream<Resource> brokers =
        cluster.nodes().stream()
            .map(node -> new Resource(ConfigResource.Type.BROKER.id(), node.idString()));
    Stream<Resource> shownGroups =
        groupNames.stream()
            .filter(name -> context.shows(Permission.PERMISSION_GROUP_DESCRIBE, name))
            .map(name -> new Resource(ConfigResource.Type.GROUP.id(), name));
    var listed =
        Stream.concat(Stream.concat(topics, brokers), shownGroups)
            .filter(one -> types.contains(one.type))
            .map(one ->
                new ListConfigResourcesResponseData.ConfigResource()
                    .setResourceType(one.type)
                    .setResourceName(one.name))
            .toList();
    return new ListConfigResourcesResponseData().setConfigResources(listed);
  }

  CompletableFuture<DescribeConfigsResponseData> describe(
      RequestContext context, DescribeConfigsRequestData request) {
    List<DescribeConfigsResource> resources =
        request.resources().size() <= REPEATS_MAX
            ? request.resources()
            : AdminRequests.distinct(
                request.resources(), one -> new Resource(one.resourceType(), one.resourceName()));
    return AdminRequests.eachPart(
            context,
            resources,
            asked ->
                (asked.resourceType() == ConfigResource.Type.GROUP.id()
                        ? groups.describe(context, asked.resourceName())
                        : CompletableFuture.completedFuture(rowsOf(context, asked)))
                    .thenApply(rows -> describeOne(rows, asked, request)),
            ConfigHandlers::resultOf)
        .thenApply(new DescribeConfigsResponseData()::setResults);
  }

  private static DescribeConfigsResult describeOne(
      List<ConfigRow> rows, DescribeConfigsResource asked, DescribeConfigsRequestData request) {
    List<String> keys = asked.configurationKeys();
    return resultOf(asked, ApiError.NONE)
        .setConfigs(
            rows.stream()
                .filter(row -> keys == null || keys.isEmpty() || keys.contains(row.name()))
                .map(row -> entryOf(row, asked, request))
                .toList());
  }

  private List<ConfigRow> rowsOf(RequestContext context, DescribeConfigsResource asked) {
    String name = asked.resourceName();
    if (asked.resourceType() == ConfigResource.Type.TOPIC.id()) {
      AdminRequests.requireAccess(context, Permission.PERMISSION_TOPIC_DESCRIBE, name);
      return inherited().describe(topic(name));
    }
    boolean isLogger = asked.resourceType() == ConfigResource.Type.BROKER_LOGGER.id();
    if (!name.isEmpty()
        && (isLogger || asked.resourceType() == ConfigResource.Type.CLIENT_METRICS.id())) {
      // Neither has configs here. The name of a logger is the broker's id.
      requireThisBroker(
          context,
          new Resource(ConfigResource.Type.BROKER.id(), isLogger ? name : ""),
          Permission.PERMISSION_CLUSTER_DESCRIBE);
      return List.of();
    }
    requireThisBroker(
        context, new Resource(asked.resourceType(), name), Permission.PERMISSION_CLUSTER_DESCRIBE);
    return name.isEmpty()
        ? BrokerConfigRows.ofCluster(settings, cluster)
        : BrokerConfigRows.of(settings, cluster);
  }

  private InheritedConfigs inherited() {
    return new InheritedConfigs(configs, cluster.image().topicDefaults());
  }

  private void requireThisBroker(RequestContext context, Resource resource, Permission permission) {
    if (resource.type != ConfigResource.Type.BROKER.id()) {
      throw new InvalidRequestException("Only topics, groups and brokers have configs.");
    }
    AdminRequests.requireClusterAccess(context, permission);
    if (!resource.name.isEmpty() && !resource.name.equals(Integer.toString(cluster.nodeId()))) {
      throw new InvalidRequestException(
          "This is broker " + cluster.nodeId() + ", not " + resource.name);
    }
  }

  private Topic topic(String name) {
    AdminRequests.requireValidName(name);
    TopicImage topic = cluster.topic(name);
    if (topic == null) {
      throw new UnknownTopicOrPartitionException("The topic '" + name + "' does not exist.");
    }
    return Topics.toProto(topic);
  }

  private static DescribeConfigsResult resultOf(DescribeConfigsResource asked, ApiError error) {
    return new DescribeConfigsResult()
        .setResourceType(asked.resourceType())
        .setResourceName(asked.resourceName())
        .setErrorCode(error.error().code())
        .setErrorMessage(error.message());
  }

  private static DescribeConfigsResourceResult entryOf(
      ConfigRow row, DescribeConfigsResource asked, DescribeConfigsRequestData request) {
    var entry =
        new DescribeConfigsResourceResult()
            .setName(row.name())
            .setValue(row.value())
            .setConfigSource(row.source().id())
            .setReadOnly(
                asked.resourceType() == ConfigResource.Type.BROKER.id()
                    && !asked.resourceName().isEmpty())
            .setConfigType(ConfigType.valueOf(row.type().name()).id())
            .setDocumentation(request.includeDocumentation() ? row.documentation() : null);
    return request.includeSynonyms() ? entry.setSynonyms(synonymsOf(row)) : entry;
  }

  /** The value that is set, and then the values that it hides. */
  private static List<DescribeConfigsSynonym> synonymsOf(ConfigRow row) {
    List<DescribeConfigsSynonym> synonyms = new ArrayList<>();
    boolean isSet = row.source() != ConfigSource.DEFAULT_CONFIG;
    ConfigRow.Fallback fallback = row.fallback();
    for (ConfigRow set = isSet ? row : null; set != null; set = set.hides()) {
      boolean isOfCluster = set.source() == ConfigSource.DYNAMIC_DEFAULT_BROKER_CONFIG;
      synonyms.add(
          new DescribeConfigsSynonym()
              .setName(isOfCluster && fallback != null ? fallback.name() : set.name())
              .setValue(set.value())
              .setSource(set.source().id()));
    }
    if (fallback != null) {
      synonyms.add(
          new DescribeConfigsSynonym()
              .setName(fallback.name())
              .setValue(isSet ? fallback.value() : row.value())
              .setSource(ConfigSource.DEFAULT_CONFIG.id()));
    }
    return synonyms;
  }

  CompletableFuture<AlterConfigsResponseData> replace(
      RequestContext context, AlterConfigsRequestData request) {
    List<Change> changes = new ArrayList<>();
    for (var asked : request.resources()) {
      List<AlterableConfig> edits =
          asked.configs().stream()
              .map(config ->
                  new AlterableConfig()
                      .setName(config.name())
                      .setValue(config.value())
                      .setConfigOperation(OpType.SET.id()))
              .toList();
      changes.add(
          new Change(new Resource(asked.resourceType(), asked.resourceName()), edits, true));
    }
    return changeAll(
            context,
            changes,
            request.validateOnly(),
            (resource, error) ->
                new AlterConfigsResponseData.AlterConfigsResourceResponse()
                    .setResourceType(resource.type)
                    .setResourceName(resource.name)
                    .setErrorCode(error.error().code())
                    .setErrorMessage(error.message()))
        .thenApply(results -> new AlterConfigsResponseData().setResponses(results));
  }

  CompletableFuture<IncrementalAlterConfigsResponseData> edit(
      RequestContext context, IncrementalAlterConfigsRequestData request) {
    List<Change> changes =
        request.resources().stream()
            .map(asked ->
                new Change(
                    new Resource(asked.resourceType(), asked.resourceName()),
                    asked.configs(),
                    false))
            .toList();
    return changeAll(
            context,
            changes,
            request.validateOnly(),
            (resource, error) ->
                new IncrementalAlterConfigsResponseData.AlterConfigsResourceResponse()
                    .setResourceType(resource.type)
                    .setResourceName(resource.name)
                    .setErrorCode(error.error().code())
                    .setErrorMessage(error.message()))
        .thenApply(results -> new IncrementalAlterConfigsResponseData().setResponses(results));
  }

  private <R> CompletableFuture<List<R>> changeAll(
      RequestContext context,
      List<Change> changes,
      boolean validateOnly,
      BiFunction<Resource, ApiError, R> resultOf) {
    Set<Resource> duplicates = AdminRequests.duplicates(changes, Change::resource);
    return AdminRequests.eachPart(
            context,
            changes,
            change -> {
              if (duplicates.contains(change.resource)) {
                throw new InvalidRequestException("Each resource must appear at most once.");
              }
              checkEdits(change);
              if (change.resource.type == ConfigResource.Type.GROUP.id()) {
                return groups
                    .change(
                        context, change.resource.name, change.edits, change.replaces, validateOnly)
                    .thenApply(changed -> resultOf.apply(change.resource, ApiError.NONE));
              }
              if (change.resource.type != ConfigResource.Type.TOPIC.id()) {
                checkBrokerChange(context, change);
                return retried(context, () -> changeDefaults(context, change, validateOnly), 1)
                    .thenApply(changed -> resultOf.apply(change.resource, ApiError.NONE));
              }
              AdminRequests.requireAccess(
                  context, Permission.PERMISSION_TOPIC_MANAGE, change.resource.name);
              if (change.resource.name.isEmpty()) {
                throw new InvalidRequestException(
                    "Name a topic; the defaults of topics are configs of the default broker.");
              }
              return retried(context, () -> changeTopic(context, change, validateOnly), 1)
                  .thenApply(changed -> resultOf.apply(change.resource, ApiError.NONE));
            },
            (change, error) -> resultOf.apply(change.resource, error))
        .thenCompose(results -> gate.awaitPropagation().thenApply(known -> results));
  }

  /**
   * Only the defaults of topics are dynamic, and only for the whole cluster. Deleting any other
   * config succeeds, because Kafka's tool deletes the throttles after each reassignment.
   */
  private void checkBrokerChange(RequestContext context, Change change) {
    requireThisBroker(context, change.resource, Permission.PERMISSION_CLUSTER_OPERATE);
    List<String> written =
        change.edits.stream()
            .filter(edit -> edit.configOperation() != OpType.DELETE.id())
            .map(AlterableConfig::name)
            .filter(name -> !change.resource.name.isEmpty() || !ClusterConfigs.isDefault(name))
            .toList();
    if (!written.isEmpty()) {
      throw new InvalidRequestException(
          "Cannot update these configs dynamically: "
              + written
              + (written.stream().anyMatch(ClusterConfigs::isDefault)
                  ? ". Set the defaults of topics for all brokers, with --entity-default."
                  : ""));
    }
  }

  private CompletableFuture<?> changeDefaults(
      RequestContext context, Change change, boolean validateOnly) {
    List<AlterableConfig> edits =
        change.edits.stream().filter(edit -> ClusterConfigs.isDefault(edit.name())).toList();
    boolean namesDefaults = change.resource.name.isEmpty() && (change.replaces || !edits.isEmpty());
    if (!namesDefaults) {
      return CompletableFuture.completedFuture(change);
    }
    TopicDefaults defaults = cluster.image().topicDefaults();
    Map<String, String> before = ClusterConfigs.of(defaults);
    Map<String, String> wanted = change.replaces ? new TreeMap<>() : new TreeMap<>(before);
    for (AlterableConfig edit : edits) {
      boolean isList = edit.name().equals(ClusterConfigs.CLEANUP_POLICY);
      apply(edit, wanted, () -> isList ? before.getOrDefault(edit.name(), "delete") : null);
    }
    UpdateTopicDefaultsRequest.Builder request =
        UpdateTopicDefaultsRequest.newBuilder()
            .setDefaults(ClusterConfigs.with(defaults, wanted, settings.limits().maxBatchBytes()))
            .setEtag(defaults.getEtag())
            .setValidateOnly(validateOnly);
    request.getUpdateMaskBuilder().addAllPaths(TopicDefaultsCommands.ALL);
    return context.invoke(TopicServiceGrpc.getUpdateTopicDefaultsMethod(), request.build());
  }

  private static void checkEdits(Change change) {
    if (!AdminRequests.duplicates(change.edits, AlterableConfig::name).isEmpty()) {
      throw new InvalidRequestException("Error due to duplicate config keys");
    }
    for (AlterableConfig edit : change.edits) {
      OpType operation = OpType.forId(edit.configOperation());
      if (operation == null || (edit.value() == null && operation != OpType.DELETE)) {
        throw new InvalidRequestException("Unknown operation or null value for " + edit.name());
      }
    }
  }

  private CompletableFuture<?> changeTopic(
      RequestContext context, Change change, boolean validateOnly) {
    Topic topic = topic(change.resource.name);
    InheritedConfigs inherited = inherited();
    Map<String, String> overrides =
        change.replaces ? new TreeMap<>() : inherited.overridesOf(topic);
    for (AlterableConfig edit : change.edits) {
      apply(
          edit,
          overrides,
          () ->
              TopicConfigKeys.get(edit.name()).type == LIST
                  ? TopicConfigKeys.valueOf(configs.overridesOf(topic), edit.name())
                  : null);
    }
    boolean setsPolicy =
        change.edits.stream().anyMatch(edit -> edit.name().equals(TopicConfigKeys.CLEANUP_POLICY));
    KafkaTopicConfigs.Edit edited = inherited.withOverrides(topic, overrides, setsPolicy);
    Topic.Builder changed = edited.topic().toBuilder();
    // The group and the subjects stay, and naming them would need a permission for them.
    changed
        .getConfigBuilder()
        .clearRetentionGroup()
        .clearSchemaKeySubject()
        .clearSchemaValueSubject();
    UpdateTopicRequest request =
        UpdateTopicRequest.newBuilder()
            .setTopic(changed)
            .setSources(edited.sources())
            .setUpdateMask(configs.changedFields())
            .setEtag(topic.getEtag())
            .setValidateOnly(validateOnly)
            .build();
    return context.invoke(TopicServiceGrpc.getUpdateTopicMethod(), request);
  }

  /** An attempt reads, edits and writes. Its etag keeps a concurrent change from being lost. */
  private static CompletableFuture<Ok> retried(
      RequestContext context, Supplier<CompletableFuture<?>> attempt, int number) {
    return attempt
        .get()
        .thenApply(changed -> Ok.OK)
        .exceptionallyCompose(thrown -> {
          BrokerError error = Statuses.errorOf(thrown);
          if (error == null
              || error.reason() != ErrorReason.ERROR_REASON_ETAG_MISMATCH
              || number == ATTEMPTS_MAX) {
            return CompletableFuture.failedFuture(thrown);
          }
          CompletableFuture<Integer> paused = new CompletableFuture<>();
          var _ =
              context
                  .executor()
                  .schedule(() -> paused.complete(number + 1), RETRY_MS, TimeUnit.MILLISECONDS);
          return paused.thenCompose(next -> retried(context, attempt, next));
        });
  }

  /**
   * Applies one edit.
   *
   * @param list the config's present value if it is a list, and otherwise null
   */
  private static void apply(
      AlterableConfig edit, Map<String, String> overrides, Supplier<@Nullable String> list) {
    OpType operation = OpType.forId(edit.configOperation());
    switch (operation) {
      case SET -> overrides.put(edit.name(), edit.value());
      case DELETE -> overrides.remove(edit.name());
      case APPEND, SUBTRACT -> {
        String present = list.get();
        if (present == null) {
          throw new InvalidConfigurationException(
              operation + " needs a list, and " + edit.name() + " is none.");
        }
        Set<String> items = TopicConfigKeys.items(present);
        TopicConfigKeys.items(edit.value())
            .forEach(operation == OpType.APPEND ? items::add : items::remove);
        overrides.put(edit.name(), String.join(",", items));
      }
    }
  }
}
