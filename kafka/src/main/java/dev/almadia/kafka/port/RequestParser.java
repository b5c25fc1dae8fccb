// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.port;

import java.nio.ByteBuffer;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.ApiVersionsRequest;

/**
 * Parses one request with Kafka's generated code, and bounds the work. Two bytes on the wire can
 * become an object of fifty, and equal keys make Kafka's collections quadratic.
 */
final class RequestParser extends ByteBufferAccessor {
  /** Enough for a fetch or commit of 30,000 partitions. */
  private static final int FIELDS_MAX = 250_000;

  /** The estimated heap of a parsed field. */
  private static final int FIELD_BYTES = 32;

  private static final long PARSE_NANOS_MAX = TimeUnit.SECONDS.toNanos(1);
  private static final int FIELDS_PER_CLOCK_READ = 4096;

  private final long startNanos = System.nanoTime();
  private int fields;

  /**
   * A parsed request.
   *
   * @param frameBytes its size on the wire
   * @param heapBytes its estimated size in memory
   */
  record Parsed(RequestHeaderData header, AbstractRequest body, int frameBytes, long heapBytes) {}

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
    boolean isKnown = api.isVersionSupported(version);
    var header = new RequestHeaderData(this, isKnown ? api.requestHeaderVersion(version) : 1);
    AbstractRequest body =
        isKnown
            ? AbstractRequest.parseRequest(api, version, this).request
            : new ApiVersionsRequest(new ApiVersionsRequestData(), (short) 0, version);
    return new Parsed(header, body, frameBytes, frameBytes + (long) fields * FIELD_BYTES);
  }

  private void count() {
    if (++fields > FIELDS_MAX
        || (fields % FIELDS_PER_CLOCK_READ == 0
            && System.nanoTime() - startNanos > PARSE_NANOS_MAX)) {
      throw new Refusal(Refusal.Reason.TOO_LARGE, "a request has too many fields");
    }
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
    return super.readInt();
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
