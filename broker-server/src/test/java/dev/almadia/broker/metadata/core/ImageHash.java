// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core;

import dev.almadia.broker.metadata.core.access.AccessImage;
import dev.almadia.broker.metadata.core.access.ResourceKind;
import dev.almadia.broker.metadata.core.access.StoredKey;
import dev.almadia.v1.Binding;
import dev.almadia.v1.PrincipalQuota;
import dev.almadia.v1.SettingSources;
import dev.almadia.v1.TopicConfig;
import dev.almadia.v1.TopicDefaults;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * The hash of a metadata image that the releases recorded with their logs. It must not change, so
 * it lacks newer parts of an image, such as passwords and ACLs.
 */
public final class ImageHash {
  private final MessageDigest digest;

  private ImageHash() {
    try {
      digest = MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every Java platform has SHA-256", e);
    }
  }

  /** SHA-256, hexadecimal. */
  public static String of(MetadataImage image) {
    ImageHash hash = new ImageHash();
    hash.add(image.revision()).add(image.clusterId()).add(image.nextRaftGroupId());
    hash.add(image.brokers().size());
    image.brokers().values().forEach(hash::addBroker);
    hash.add(image.topics().size());
    image.topics().values().forEach(hash::addTopic);
    hash.addMetadataGroup(image.metadataGroup());
    hash.add(image.operations().size());
    image.operations().values().forEach(hash::addOperation);
    hash.add(image.leaderBalancing() ? 1 : 0);
    hash.add(image.forced().size());
    image.forced().forEach(hash::addNote);
    hash.add(image.givenUp().size());
    image
        .givenUp()
        .forEach((broker, disks) -> {
          hash.add(broker).add(disks.size());
          disks.forEach(hash::add);
        });
    image.formerDisks().forEach(disk -> hash.add(disk.toString()));
    hash.addFeatureLevel(image);
    hash.addSecurity(image);
    image.queueGroups().values().forEach(group -> hash.digest.update(group.toByteArray()));
    image.mirrors().values().forEach(mirror -> hash.digest.update(mirror.toByteArray()));
    image.topics().values().forEach(topic -> hash.digest.update(topic.origin().toByteArray()));
    if (image.hasTopicDefaults()) {
      hash.addDefaults(image.topicDefaults());
    }
    return HexFormat.of().formatHex(hash.digest.digest());
  }

  /** Adds nothing at level 0: what 0.1.0 stored has the hash that it had there. */
  private void addFeatureLevel(MetadataImage image) {
    if (image.featureLevel() > 0) {
      add(image.featureLevel()).add(image.featureVersion());
    }
    for (BrokerImage broker : image.brokers().values()) {
      if (broker.featureLevel() > 0) {
        add(broker.brokerId()).add(broker.featureLevel());
      }
    }
  }

  /** Adds nothing for a cluster that has never used certificates or changed access. */
  private void addSecurity(MetadataImage image) {
    for (BrokerImage broker : image.brokers().values()) {
      if (broker.tls()) {
        add(broker.brokerId()).add(broker.certificateFingerprint());
      }
    }
    AccessImage access = image.access();
    if (access.revision() > 0) {
      add(access.revision()).add(access.mode().name());
      addEach(access.bindings(), this::addBinding);
      addEach(access.keys(), this::addKey);
      addEach(access.quotas(), this::addQuota);
      addEach(access.refusedFingerprints(), this::add);
      image.topics().values().forEach(topic -> add(topic.createdBy()));
    }
  }

  private void addDefaults(TopicDefaults defaults) {
    digest.update(defaults.toBuilder().clearKafkaConfigs().build().toByteArray());
    new TreeMap<>(defaults.getKafkaConfigsMap()).forEach((name, value) -> add(name).add(value));
  }

  private void addBinding(Binding binding) {
    add(binding.getPrincipal()).add(binding.getRoleValue());
    ResourceKind.NAMED.forEach(kind -> addEach(kind.patternsOf(binding), this::add));
  }

  private void addKey(StoredKey key) {
    add(key.id()).add(key.name()).add(key.createTimeMs()).add(key.expireTimeMs());
    digest.update(key.sha256().toByteArray());
  }

  private void addQuota(PrincipalQuota quota) {
    add(quota.getPrincipal()).add(quota.getInBytesPerSecond()).add(quota.getOutBytesPerSecond());
    add(quota.getRequestsPerSecond()).add(quota.getMaxConnections()).add(quota.getMaxCalls());
    add(quota.getMaxTopics()).add(quota.getMaxPartitions());
  }

  private <T> void addEach(List<T> items, Consumer<T> addItem) {
    add(items.size());
    items.forEach(addItem);
  }

  private void addBroker(BrokerImage broker) {
    add(broker.brokerId()).add(broker.incarnation()).add(broker.endpoint());
    add(broker.internalEndpoint()).add(broker.httpEndpoint()).add(broker.version());
    add(broker.zone()).add(broker.state().getNumber());
  }

  private void addTopic(TopicImage topic) {
    add(topic.name()).add(topic.topicId()).add(topic.replicationFactor());
    add(topic.config().getDurabilityValue()).add(topic.config().getMaxBatchBytes());
    add(topic.config().getCompressionValue()).add(topic.config().getDedupWindowMs());
    add(topic.config().getRetentionTimeMs()).add(topic.config().getRetentionBytes());
    add(topic.config().getRetentionRecords());
    if (topic.config().getMaxRecordBytes() > 0) {
      add(topic.config().getMaxRecordBytes());
    }
    addNewerSettings(topic.config());
    SettingSources sources = topic.sources();
    if (sources != null) {
      digest.update(sources.toByteArray());
    }
    add(topic.config().getRetentionGroup()).add(topic.config().getRetentionGroupMaxBytes());
    add(topic.revision()).add(topic.changeRevision()).add(topic.createTimeMs());
    add(topic.labels().size());
    new TreeMap<>(topic.labels()).forEach((key, value) -> add(key).add(value));
    topic.growths().forEach(growth -> add(growth.partitionsBefore()).add(growth.revision()));
    add(topic.partitions().size());
    for (PartitionImage partition : topic.partitions()) {
      add(partition.partition()).add(partition.raftGroupId()).add(partition.targetRevision());
      add(partition.isSettled() ? 1 : 0);
      addAll(partition.target()).addAll(partition.leaving()).addLives(partition.lives());
      partition.returned().forEach(this::add);
      addAll(partition.createdWith());
    }
  }

  /** Adds nothing for a topic without these settings. */
  private void addNewerSettings(TopicConfig config) {
    for (long setting :
        new long[] {
          config.getCompactionValue(),
          config.getCompactionMinAgeMs(),
          config.getCompactionMaxAgeMs(),
          config.getCompactionDeletesMs(),
          config.getTieringValue(),
          config.getTieringLagMs(),
          config.getLocalRetentionTimeMs(),
          config.getLocalRetentionBytes(),
          config.getSchemaValueValue(),
          config.getSchemaKeyValue() << 8,
          config.getSchemaValueSubject().hashCode(),
          config.getSchemaKeySubject().hashCode()
        }) {
      if (setting != 0) {
        add(setting);
      }
    }
    config.getRestoredFrom().getGroupIdsList().forEach(this::add);
  }

  private void addMetadataGroup(MetadataGroupImage raftGroup) {
    addAll(raftGroup.voters()).addAll(raftGroup.learners()).addAll(raftGroup.leaving());
    raftGroup.returned().forEach(this::add);
    addLives(raftGroup.lives()).add(raftGroup.isSettled() ? 1 : 0);
    add(raftGroup.targetRevision()).add(raftGroup.formedWith().size());
    raftGroup.formedWith().forEach((broker, incarnation) -> add(broker).add(incarnation));
  }

  private void addOperation(OperationImage operation) {
    add(operation.id()).add(operation.kind().apiName()).add(operation.brokerId());
    add(operation.topic()).add(operation.total()).add(operation.done());
    add(operation.replicationFactorBefore()).add(operation.state().getNumber());
    add(operation.startTimeMs()).add(operation.endTimeMs()).add(operation.message());
    add(operation.requestedBy()).add(operation.throttleBytesPerSecond());
    add(operation.moves().size());
    operation
        .moves()
        .forEach(move -> add(move.raftGroupId()).addAll(move.before()).addAll(move.after()));
  }

  private void addNote(ForcedNote note) {
    add(note.index()).add(note.timeMs()).add(note.raftGroupId()).add(note.message());
  }

  private ImageHash addAll(List<Integer> numbers) {
    add(numbers.size());
    numbers.forEach(this::add);
    return this;
  }

  private ImageHash addLives(NavigableMap<Integer, Integer> lives) {
    add(lives.size());
    lives.forEach((broker, life) -> add(broker).add(life));
    return this;
  }

  private ImageHash add(long value) {
    digest.update(ByteBuffer.allocate(Long.BYTES).putLong(value).array());
    return this;
  }

  private ImageHash add(String value) {
    byte[] bytes = value.getBytes(StandardCharsets.UTF_8);
    add(bytes.length);
    digest.update(bytes);
    return this;
  }
}
