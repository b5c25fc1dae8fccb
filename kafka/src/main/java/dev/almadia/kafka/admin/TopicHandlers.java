// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.admin;

import com.google.common.base.Strings;
import com.google.protobuf.FieldMask;
import dev.almadia.broker.cluster.KafkaAdminCalls;
import dev.almadia.broker.config.BrokerConfig;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.topics.TopicNames;
import dev.almadia.broker.metadata.core.topics.Topics;
import dev.almadia.broker.metrics.Defects;
import dev.almadia.kafka.api.ClusterView;
import dev.almadia.kafka.api.KeyedRows;
import dev.almadia.kafka.api.RequestContext;
import dev.almadia.v1.CreateTopicRequest;
import dev.almadia.v1.DeleteTopicRequest;
import dev.almadia.v1.Permission;
import dev.almadia.v1.ReplicaAssignment;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicServiceGrpc;
import dev.almadia.v1.UpdateTopicRequest;
import dev.almadia.v1.UpdateTopicResponse;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.InvalidPartitionsException;
import org.apache.kafka.common.errors.InvalidReplicaAssignmentException;
import org.apache.kafka.common.errors.InvalidReplicationFactorException;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.errors.TopicExistsException;
import org.apache.kafka.common.message.CreatePartitionsRequestData;
import org.apache.kafka.common.message.CreatePartitionsRequestData.CreatePartitionsTopic;
import org.apache.kafka.common.message.CreatePartitionsResponseData;
import org.apache.kafka.common.message.CreatePartitionsResponseData.CreatePartitionsTopicResult;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableReplicaAssignment;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.CreateTopicsResponseData.CreatableTopicConfigs;
import org.apache.kafka.common.message.CreateTopicsResponseData.CreatableTopicResult;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.DeleteTopicsResponseData;
import org.apache.kafka.common.message.DeleteTopicsResponseData.DeletableTopicResult;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** Answers CreateTopics, CreatePartitions and DeleteTopics through TopicService. */
final class TopicHandlers {
  /** Asks for the default number of partitions or replicas. */
  private static final short DEFAULT = -1;

  private static final long LEADERS_WAIT_MS = 5_000;
  private static final long LEADERS_POLL_MS = 10;

  private final ClusterView cluster;
  private final BrokerConfig settings;
  private final KafkaAdminCalls gate;
  private final TopicConfigMapping configs;

  /** A topic to delete, by name or by id. */
  private record Deletion(@Nullable String name, Uuid topicId) implements Comparable<Deletion> {
    @Override
    public int compareTo(Deletion other) {
      int byId = topicId.compareTo(other.topicId);
      return byId != 0
          ? byId
          : Strings.nullToEmpty(name).compareTo(Strings.nullToEmpty(other.name));
    }
  }

  TopicHandlers(
      ClusterView cluster,
      BrokerConfig settings,
      KafkaAdminCalls gate,
      TopicConfigMapping configs) {
    this.cluster = cluster;
    this.settings = settings;
    this.gate = gate;
    this.configs = configs;
  }

  boolean createsAutomatically() {
    return settings.kafka().autoCreatePartitions() > 0;
  }

  void reportMissing(RequestContext context, List<String> names) {
    gate.reportMissing(names, context.clientId());
  }

  /** Creates the topics with the defaults, and waits once for all their leaders. */
  CompletableFuture<List<CreatableTopicResult>> createWithDefaults(
      RequestContext context, List<String> names) {
    List<CreatableTopic> topics =
        names.stream()
            .map(name ->
                new CreatableTopic()
                    .setName(name)
                    .setNumPartitions(DEFAULT)
                    .setReplicationFactor(DEFAULT))
            .toList();
    return createAll(context, topics, false, LEADERS_WAIT_MS);
  }

  CompletableFuture<CreateTopicsResponseData> create(
      RequestContext context, CreateTopicsRequestData request) {
    long waitMs = Math.min(request.timeoutMs() / 2, LEADERS_WAIT_MS);
    return createAll(context, request.topics(), request.validateOnly(), waitMs)
        .thenApply(results -> {
          var response = new CreateTopicsResponseData();
          KeyedRows.fillByName(
              response.topics(),
              results,
              CreatableTopicResult::name,
              CreatableTopicResult::setName);
          return response;
        });
  }

  private CompletableFuture<List<CreatableTopicResult>> createAll(
      RequestContext context,
      Collection<CreatableTopic> topics,
      boolean validateOnly,
      long waitMs) {
    Set<String> duplicates = AdminRequests.duplicates(topics, CreatableTopic::name);
    return AdminRequests.eachPart(
            context,
            AdminRequests.distinct(topics, CreatableTopic::name),
            topic -> {
              if (duplicates.contains(topic.name())) {
                throw new InvalidRequestException("Duplicate topic name.");
              }
              return createOne(context, topic, validateOnly);
            },
            (topic, error) ->
                new CreatableTopicResult()
                    .setName(topic.name())
                    .setErrorCode(error.error().code())
                    .setErrorMessage(error.message()))
        .thenCompose(results -> awaitUsable(context, results, waitMs).thenApply(usable -> results));
  }

  private CompletableFuture<CreatableTopicResult> createOne(
      RequestContext context, CreatableTopic wanted, boolean validateOnly) {
    AdminRequests.requireAccess(context, Permission.PERMISSION_TOPIC_MANAGE, wanted.name());
    AdminRequests.requireValidName(wanted.name());
    if (cluster.topic(wanted.name()) != null) {
      throw new TopicExistsException("Topic '" + wanted.name() + "' already exists.");
    }
    Map<String, String> overrides = new HashMap<>();
    wanted.configs().forEach(config -> overrides.put(config.name(), config.value()));
    KafkaTopicConfigs.Edit edit =
        inherited()
            .withOverrides(Topic.newBuilder().setTopic(wanted.name()).build(), overrides, true);
    CreateTopicRequest.Builder request =
        CreateTopicRequest.newBuilder()
            .setValidateOnly(validateOnly)
            .setTopic(edit.topic())
            .setSources(edit.sources());
    if (wanted.assignments().isEmpty()) {
      setCounts(request, wanted);
    } else {
      setAssignments(request, wanted);
    }
    return context
        .invoke(TopicServiceGrpc.getCreateTopicMethod(), request.build())
        .thenApply(created -> shownTo(context, resultOf(created.getTopic())));
  }

  private InheritedConfigs inherited() {
    return new InheritedConfigs(configs, cluster.image().topicDefaults());
  }

  private void setCounts(CreateTopicRequest.Builder request, CreatableTopic wanted) {
    if (wanted.replicationFactor() < 1 && wanted.replicationFactor() != DEFAULT) {
      throw new InvalidReplicationFactorException(
          "The replication factor must be positive, or -1 for the default.");
    }
    if (wanted.numPartitions() == 0) {
      throw new InvalidPartitionsException(
          "The number of partitions must be positive, or -1 for the default.");
    }
    if (wanted.numPartitions() == DEFAULT) {
      request.getSourcesBuilder().addCluster(TopicImage.PARTITIONS);
    }
    request
        .getTopicBuilder()
        .setReplicationFactor(Math.max(0, wanted.replicationFactor()))
        .setPartitions(
            wanted.numPartitions() == DEFAULT
                ? settings.kafka().defaultPartitions()
                : wanted.numPartitions());
  }

  private void setAssignments(CreateTopicRequest.Builder request, CreatableTopic wanted) {
    if (wanted.numPartitions() != DEFAULT || wanted.replicationFactor() != DEFAULT) {
      throw new InvalidRequestException(
          "With a replica assignment, partitions and replication factor must be -1.");
    }
    // The parser's collections cannot be searched.
    List<CreatableReplicaAssignment> sorted = new ArrayList<>(wanted.assignments());
    sorted.sort(Comparator.comparingInt(CreatableReplicaAssignment::partitionIndex));
    for (int partition = 0; partition < sorted.size(); partition++) {
      CreatableReplicaAssignment replicas = sorted.get(partition);
      if (replicas.partitionIndex() != partition) {
        throw new InvalidReplicaAssignmentException(
            "Partitions must be numbered consecutively from 0.");
      }
      // The clients of a proxy know no real broker, so the cluster places the replicas.
      if (!cluster.isProxy()) {
        request.addAssignments(
            ReplicaAssignment.newBuilder()
                .addAllBrokerIds(cluster.brokerIdsOf(replicas.brokerIds())));
      }
    }
    request.getTopicBuilder().setPartitions(wanted.assignments().size());
  }

  /** As in Kafka, the creator of a topic needs DescribeConfigs to see what it got. */
  private static CreatableTopicResult shownTo(RequestContext context, CreatableTopicResult result) {
    return context.shows(Permission.PERMISSION_TOPIC_DESCRIBE, result.name())
        ? result
        : result
            .setConfigs(List.of())
            .setNumPartitions(DEFAULT)
            .setReplicationFactor(DEFAULT)
            .setTopicConfigErrorCode(Errors.TOPIC_AUTHORIZATION_FAILED.code());
  }

  private CreatableTopicResult resultOf(Topic topic) {
    var result =
        new CreatableTopicResult()
            .setName(topic.getTopic())
            .setErrorMessage(null)
            .setTopicId(
                topic.getTopicId() == 0 ? Uuid.ZERO_UUID : cluster.uuidOf(topic.getTopicId()))
            .setNumPartitions(topic.getPartitions())
            .setReplicationFactor((short) topic.getReplicationFactor());
    for (ConfigRow row : inherited().describe(topic)) {
      result
          .configs()
          .add(
              new CreatableTopicConfigs()
                  .setName(row.name())
                  .setValue(row.value())
                  .setConfigSource(row.source().id()));
    }
    return result;
  }

  /**
   * Kafka's topics have leaders from the start, and programs rely on that. A topic counts as
   * created also if the wait ends first.
   */
  private CompletableFuture<?> awaitUsable(
      RequestContext context, List<CreatableTopicResult> results, long waitMs) {
    Queue<String> created =
        results.stream()
            .filter(result -> !result.topicId().equals(Uuid.ZERO_UUID))
            .map(CreatableTopicResult::name)
            .collect(Collectors.toCollection(ArrayDeque::new));
    return awaitLeaders(context, created, waitMs);
  }

  private CompletableFuture<?> awaitLeaders(
      RequestContext context, Queue<String> topics, long waitMs) {
    CompletableFuture<Boolean> led = new CompletableFuture<>();
    pollLeaders(context, topics, waitMs, led);
    return led.thenCompose(done -> gate.awaitPropagation());
  }

  private void pollLeaders(
      RequestContext context, Queue<String> topics, long waitMs, CompletableFuture<Boolean> led) {
    while (!topics.isEmpty() && !lacksLeader(cluster.topic(topics.element()))) {
      topics.remove();
    }
    if (topics.isEmpty() || waitMs <= 0) {
      led.complete(topics.isEmpty());
    } else {
      var _ =
          context
              .executor()
              .schedule(
                  Defects.guarded(
                      "the wait for leaders",
                      () -> pollLeaders(context, topics, waitMs - LEADERS_POLL_MS, led)),
                  LEADERS_POLL_MS,
                  TimeUnit.MILLISECONDS);
    }
  }

  private boolean lacksLeader(@Nullable TopicImage topic) {
    return topic != null
        && topic.partitions().stream()
            .anyMatch(partition ->
                cluster.leader(topic, partition.partition()).error()
                    == Errors.LEADER_NOT_AVAILABLE);
  }

  CompletableFuture<CreatePartitionsResponseData> grow(
      RequestContext context, CreatePartitionsRequestData request) {
    Set<String> duplicates =
        AdminRequests.duplicates(request.topics(), CreatePartitionsTopic::name);
    Queue<String> grown = new ConcurrentLinkedQueue<>();
    return AdminRequests.eachPart(
            context,
            AdminRequests.distinct(request.topics(), CreatePartitionsTopic::name),
            topic -> {
              if (duplicates.contains(topic.name())) {
                throw new InvalidRequestException("Duplicate topic name.");
              }
              return growOne(context, topic, request.validateOnly())
                  .thenApply(_ -> {
                    if (!request.validateOnly()) {
                      grown.add(topic.name());
                    }
                    return new CreatePartitionsTopicResult().setName(topic.name());
                  });
            },
            (topic, error) ->
                new CreatePartitionsTopicResult()
                    .setName(topic.name())
                    .setErrorCode(error.error().code())
                    .setErrorMessage(error.message()))
        .thenCompose(results ->
            awaitLeaders(context, grown, Math.min(request.timeoutMs() / 2, LEADERS_WAIT_MS))
                .thenApply(usable -> new CreatePartitionsResponseData().setResults(results)));
  }

  private CompletableFuture<UpdateTopicResponse> growOne(
      RequestContext context, CreatePartitionsTopic wanted, boolean validateOnly) {
    AdminRequests.requireAccess(context, Permission.PERMISSION_TOPIC_MANAGE, wanted.name());
    TopicImage topic = cluster.topic(wanted.name());
    if (topic == null) {
      throw Errors.UNKNOWN_TOPIC_OR_PARTITION.exception();
    }
    int present = topic.partitions().size();
    if (wanted.count() <= present) {
      throw new InvalidPartitionsException("Topic already has " + present + " partition(s).");
    }
    UpdateTopicRequest.Builder request =
        UpdateTopicRequest.newBuilder()
            .setTopic(Topic.newBuilder().setTopic(wanted.name()).setPartitions(wanted.count()))
            .setUpdateMask(FieldMask.newBuilder().addPaths("partitions"))
            .setValidateOnly(validateOnly);
    if (wanted.assignments() != null) {
      if (wanted.assignments().size() != wanted.count() - present) {
        throw new InvalidReplicaAssignmentException("Give one assignment for each new partition.");
      }
      if (!cluster.isProxy()) {
        wanted
            .assignments()
            .forEach(replicas ->
                request
                    .addAssignmentsBuilder()
                    .addAllBrokerIds(cluster.brokerIdsOf(replicas.brokerIds())));
      }
    }
    return context.invoke(TopicServiceGrpc.getUpdateTopicMethod(), request.build());
  }

  CompletableFuture<DeleteTopicsResponseData> delete(
      RequestContext context, DeleteTopicsRequestData request) {
    List<Deletion> targets = new ArrayList<>();
    request.topics().forEach(topic -> targets.add(new Deletion(topic.name(), topic.topicId())));
    request.topicNames().forEach(name -> targets.add(new Deletion(name, Uuid.ZERO_UUID)));
    Set<Deletion> duplicates = AdminRequests.duplicates(targets, target -> target);
    return AdminRequests.eachPart(
            context,
            AdminRequests.distinct(targets, target -> target),
            target -> {
              if (duplicates.contains(target)) {
                throw new InvalidRequestException("Duplicate topic name or id.");
              }
              return deleteOne(context, target);
            },
            (target, error) ->
                new DeletableTopicResult()
                    .setName(target.name())
                    .setTopicId(target.topicId())
                    .setErrorCode(error.error().code())
                    .setErrorMessage(error.message()))
        .thenCompose(results -> {
          var response = new DeleteTopicsResponseData();
          KeyedRows.fillByName(
              response.responses(),
              results,
              DeletableTopicResult::name,
              DeletableTopicResult::setName);
          return gate.awaitPropagation().thenApply(known -> response);
        });
  }

  private CompletableFuture<DeletableTopicResult> deleteOne(
      RequestContext context, Deletion target) {
    String name = target.name();
    if (target.topicId().equals(Uuid.ZERO_UUID) == (name == null)) {
      throw new InvalidRequestException("Give either the topic's name or its id.");
    }
    TopicImage topic = name == null ? cluster.topic(target.topicId()) : cluster.topic(name);
    DeleteTopicRequest.Builder request = DeleteTopicRequest.newBuilder();
    if (name != null) {
      request.setTopic(name);
    } else if (topic == null) {
      throw Errors.UNKNOWN_TOPIC_ID.exception();
    } else {
      // The etag protects a newer topic of the same name.
      request.setTopic(topic.name()).setEtag(Topics.etag(topic));
    }
    AdminRequests.requireAccess(context, Permission.PERMISSION_TOPIC_MANAGE, request.getTopic());
    if (name != null) {
      // As in Kafka, a deny of Describe stops a deletion by name, but not one by id.
      AdminRequests.requireAccess(context, Permission.PERMISSION_TOPIC_DESCRIBE, name);
    }
    if (!TopicNames.isValid(request.getTopic())) {
      throw Errors.UNKNOWN_TOPIC_OR_PARTITION.exception();
    }
    var result =
        new DeletableTopicResult()
            .setName(request.getTopic())
            .setTopicId(topic == null ? Uuid.ZERO_UUID : cluster.uuidOf(topic.topicId()));
    return context
        .invoke(TopicServiceGrpc.getDeleteTopicMethod(), request.build())
        .thenApply(deleted -> result);
  }
}
