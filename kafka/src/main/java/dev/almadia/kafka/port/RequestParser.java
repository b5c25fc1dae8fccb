// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.port;

import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.EnumSet;
import java.util.IdentityHashMap;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.LongFunction;
import java.util.function.Predicate;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.CreatePartitionsRequestData;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.message.DescribeProducersRequestData;
import org.apache.kafka.common.message.ElectLeadersRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.OffsetDeleteRequestData;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.ApiVersionsRequest;
import org.apache.kafka.common.requests.CreateTopicsRequest;
import org.jspecify.annotations.Nullable;

/**
 * Parses one request with Kafka's generated code, and bounds the work. Two bytes on the wire can
 * become an object of fifty.
 *
 * <p>Kafka's keyed collections need cubic time to grow if their keys collide, and no clock can
 * interrupt that. So the generated code reads random stand-ins for the texts and topic ids of a
 * large request, and the real ones are put back afterwards. Handlers can iterate these collections,
 * but must not search them by name. Responses do the same with {@code KeyedRows}.
 */
final class RequestParser extends ByteBufferAccessor {
  /** Enough for a fetch or commit of 30,000 partitions. */
  private static final int FIELDS_MAX = 250_000;

  /** The estimated heap of a parsed field. */
  private static final int FIELD_BYTES = 32;

  /** In processor time: a pause of the thread or the JVM must not refuse a sound request. */
  private static final long PARSE_NANOS_MAX = TimeUnit.SECONDS.toNanos(1);

  private static final int FIELDS_PER_CLOCK_READ = 4096;
  private static final ThreadMXBean THREADS = ManagementFactory.getThreadMXBean();

  /** So few keys are harmless, and most requests have no more. */
  private static final int KEYS_WITHOUT_STAND_IN = 64;

  /**
   * The APIs whose requests have keyed collections, except for {@link CreateTopicsReader}'s. Each
   * needs its keys restored.
   */
  private static final Set<ApiKeys> KEYED =
      EnumSet.of(
          ApiKeys.PRODUCE,
          ApiKeys.OFFSET_FOR_LEADER_EPOCH,
          ApiKeys.JOIN_GROUP,
          ApiKeys.OFFSET_DELETE,
          ApiKeys.CREATE_PARTITIONS,
          ApiKeys.ALTER_CONFIGS,
          ApiKeys.INCREMENTAL_ALTER_CONFIGS,
          ApiKeys.DESCRIBE_LOG_DIRS,
          ApiKeys.ELECT_LEADERS,
          ApiKeys.ADD_PARTITIONS_TO_TXN,
          ApiKeys.DESCRIBE_PRODUCERS,
          ApiKeys.SHARE_FETCH,
          ApiKeys.SHARE_ACKNOWLEDGE,
          ApiKeys.ALTER_SHARE_GROUP_OFFSETS);

  /** Read at the first check, so that small requests read no clock. */
  private long startNanos;

  private int fields;
  private long textBytes;
  private boolean isKeyed;
  private int keys;
  private boolean isShare;

  /**
   * A share session's partitions are keys too. They are all its ints from the first topic id on.
   */
  private @Nullable Queue<Integer> partitions;

  /** The real values by their stand-ins; null until there is one. */
  private @Nullable IdentityHashMap<Object, Object> originals;

  /**
   * A parsed request.
   *
   * @param frameBytes its size on the wire
   * @param heapBytes its estimated size in memory, without a frame that {@link LargeRequests}
   *     counts
   * @param isOversized it exceeds the limits of its API, and an empty body stands for it
   */
  record Parsed(
      RequestHeaderData header,
      AbstractRequest body,
      int frameBytes,
      long heapBytes,
      boolean isOversized) {
    /** Clients retry after a disconnect, so a permanent limit must be an error code. */
    void checkSize() {
      if (isOversized) {
        throw new InvalidRequestException(
            "A request may have " + FIELDS_MAX + " fields, and 8 MiB unless it is Produce");
      }
    }
  }

  private RequestParser(ByteBuffer frame) {
    super(frame);
  }

  /**
   * Parses a frame. An unknown version of ApiVersions becomes version 0, which every client can
   * read.
   *
   * @throws Refusal if it is no request of a served API and version
   */
  static Parsed parse(ByteBuffer frame, Predicate<ApiKeys> isServed) {
    try {
      return new RequestParser(frame).read(frame.getShort(0), frame.getShort(2), isServed);
    } catch (Refusal refusal) {
      throw refusal;
    } catch (RuntimeException e) {
      throw new Refusal(
          Refusal.Reason.MALFORMED,
          "a request is malformed (" + e.getClass().getSimpleName() + ")");
    }
  }

  private Parsed read(short key, short version, Predicate<ApiKeys> isServed) {
    ApiKeys api = ApiKeys.hasId(key) ? ApiKeys.forId(key) : null;
    if (api == null
        || !isServed.test(api)
        || (api != ApiKeys.API_VERSIONS && !api.isVersionEnabled(version, false))) {
      throw new Refusal(
          Refusal.Reason.UNSUPPORTED,
          "version "
              + version
              + " of API "
              + (api == null ? String.valueOf(key) : api.name)
              + " is not supported");
    }
    int frameBytes = remaining();
    isKeyed = KEYED.contains(api);
    isShare = api == ApiKeys.SHARE_FETCH || api == ApiKeys.SHARE_ACKNOWLEDGE;
    boolean isKnown = api.isVersionSupported(version);
    var header = new RequestHeaderData(this, isKnown ? api.requestHeaderVersion(version) : 1);
    boolean isLarge = frameBytes > LargeRequests.BYTES_MIN;
    AbstractRequest body =
        isKnown
            ? readBody(api, version, isLarge)
            : new ApiVersionsRequest(new ApiVersionsRequestData(), (short) 0, version);
    if (body == null) {
      var empty = MessageUtil.toByteBufferAccessor(api.messageType.newRequest(), version);
      return new Parsed(
          header, AbstractRequest.parseRequest(api, version, empty).request, frameBytes, 0, true);
    }
    if (partitions != null) {
      restoreShareKeys(body.data(), partitions);
    } else if (originals != null) {
      restoreKeys(body.data());
    }
    return new Parsed(
        header, body, frameBytes, (isLarge ? 0 : frameBytes) + (long) fields * FIELD_BYTES, false);
  }

  /** Null if it is oversized. Only records stay in the frame; all other fields are copied. */
  private @Nullable AbstractRequest readBody(ApiKeys api, short version, boolean isLarge) {
    try {
      if (isLarge && api != ApiKeys.PRODUCE) {
        return null;
      }
      return api == ApiKeys.CREATE_TOPICS
          ? new CreateTopicsRequest(new CreateTopicsReader(this, version).read(), version)
          : AbstractRequest.parseRequest(api, version, this).request;
    } catch (Refusal tooManyFields) {
      if (api == ApiKeys.PRODUCE) {
        throw tooManyFields;
      }
      return null;
    }
  }

  /** Restores every text and topic id that lies in or behind a keyed collection. */
  private void restoreKeys(ApiMessage request) {
    if (request instanceof ProduceRequestData produce) {
      produce
          .topicData()
          .forEach(one -> one.setName(real(one.name())).setTopicId(real(one.topicId())));
    } else if (request instanceof OffsetForLeaderEpochRequestData epochs) {
      epochs.topics().forEach(one -> one.setTopic(real(one.topic())));
    } else if (request instanceof JoinGroupRequestData join) {
      join.setReason(real(join.reason()));
      join.protocols().forEach(one -> one.setName(real(one.name())));
    } else if (request instanceof OffsetDeleteRequestData delete) {
      delete.topics().forEach(one -> one.setName(real(one.name())));
    } else if (request instanceof CreatePartitionsRequestData grow) {
      grow.topics().forEach(one -> one.setName(real(one.name())));
    } else if (request instanceof AlterConfigsRequestData replace) {
      for (var resource : replace.resources()) {
        resource.setResourceName(real(resource.resourceName()));
        resource
            .configs()
            .forEach(one -> one.setName(real(one.name())).setValue(real(one.value())));
      }
    } else if (request instanceof IncrementalAlterConfigsRequestData edit) {
      for (var resource : edit.resources()) {
        resource.setResourceName(real(resource.resourceName()));
        resource
            .configs()
            .forEach(one -> one.setName(real(one.name())).setValue(real(one.value())));
      }
    } else if (request instanceof DescribeLogDirsRequestData describe) {
      describe.topics().forEach(one -> one.setTopic(real(one.topic())));
    } else if (request instanceof ElectLeadersRequestData elect) {
      elect.topicPartitions().forEach(one -> one.setTopic(real(one.topic())));
    } else if (request instanceof AddPartitionsToTxnRequestData add) {
      add.v3AndBelowTopics().forEach(one -> one.setName(real(one.name())));
    } else if (request instanceof DescribeProducersRequestData describe) {
      describe.topics().forEach(one -> one.setName(real(one.name())));
    } else if (request instanceof AlterShareGroupOffsetsRequestData alter) {
      alter.topics().forEach(one -> one.setTopicName(real(one.topicName())));
    }
  }

  private void restoreShareKeys(ApiMessage request, Queue<Integer> numbers) {
    if (request instanceof ShareFetchRequestData fetch) {
      for (var topic : fetch.topics()) {
        topic.setTopicId(real(topic.topicId()));
        topic.partitions().forEach(one -> one.setPartitionIndex(numbers.remove()));
      }
      for (var topic : fetch.forgottenTopicsData()) {
        topic.setTopicId(real(topic.topicId()));
        topic.partitions().replaceAll(standIn -> numbers.remove());
      }
    } else if (request instanceof ShareAcknowledgeRequestData acknowledge) {
      for (var topic : acknowledge.topics()) {
        topic.setTopicId(real(topic.topicId()));
        topic.partitions().forEach(one -> one.setPartitionIndex(numbers.remove()));
      }
    }
  }

  @SuppressWarnings("unchecked") // A stand-in has the type of its original.
  private <T> T real(T value) {
    return originals == null ? value : (T) originals.getOrDefault(value, value);
  }

  private <T> T maskIfMany(T value, LongFunction<T> toStandIn) {
    if (!isKeyed || ++keys <= KEYS_WITHOUT_STAND_IN) {
      return value;
    }
    if (originals == null) {
      originals = new IdentityHashMap<>();
    }
    T standIn = toStandIn.apply(ThreadLocalRandom.current().nextLong());
    originals.put(standIn, value);
    return standIn;
  }

  @Override
  public String readString(int length) {
    textBytes += length;
    if (textBytes > LargeRequests.BYTES_MIN) {
      throw new Refusal(Refusal.Reason.TOO_LARGE, "a request has too much text");
    }
    return maskIfMany(super.readString(length), Long::toString);
  }

  @Override
  public Uuid readUuid() {
    if (isShare && partitions == null) {
      partitions = new ArrayDeque<>();
    }
    return maskIfMany(super.readUuid(), number -> new Uuid(0, number));
  }

  private void count() {
    if (++fields > FIELDS_MAX || (fields % FIELDS_PER_CLOCK_READ == 0 && tookTooLong())) {
      throw new Refusal(Refusal.Reason.TOO_LARGE, "a request has too many fields");
    }
  }

  private boolean tookTooLong() {
    long nowNanos = THREADS.getCurrentThreadCpuTime();
    if (fields == FIELDS_PER_CLOCK_READ) {
      startNanos = nowNanos;
    }
    return nowNanos - startNanos > PARSE_NANOS_MAX;
  }

  @Override
  public byte readByte() {
    count();
    return super.readByte();
  }

  @Override
  public short readShort() {
    count();
    return super.readShort();
  }

  @Override
  public int readInt() {
    count();
    if (partitions == null) {
      return super.readInt();
    }
    partitions.add(super.readInt());
    return ThreadLocalRandom.current().nextInt();
  }

  @Override
  public long readLong() {
    count();
    return super.readLong();
  }

  @Override
  public int readUnsignedVarint() {
    count();
    return super.readUnsignedVarint();
  }
}
