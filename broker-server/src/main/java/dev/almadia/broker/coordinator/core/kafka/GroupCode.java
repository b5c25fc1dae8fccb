// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.core.kafka;

import dev.almadia.internal.v1.KafkaGroupResponse;
import java.util.Arrays;

/** The error codes of Kafka's protocol that a coordinator returns. */
public enum GroupCode {
  NONE(0),
  COORDINATOR_LOAD_IN_PROGRESS(14),
  COORDINATOR_NOT_AVAILABLE(15),
  NOT_COORDINATOR(16),
  ILLEGAL_GENERATION(22),
  INCONSISTENT_GROUP_PROTOCOL(23),
  INVALID_GROUP_ID(24),
  UNKNOWN_MEMBER_ID(25),
  INVALID_SESSION_TIMEOUT(26),
  REBALANCE_IN_PROGRESS(27),
  INVALID_COMMIT_OFFSET_SIZE(28),
  INVALID_CONFIG(40),
  POLICY_VIOLATION(44),
  INVALID_PRODUCER_EPOCH(47),
  INVALID_TXN_STATE(48),
  INVALID_PRODUCER_ID_MAPPING(49),
  CONCURRENT_TRANSACTIONS(51),
  TRANSACTIONAL_ID_AUTHORIZATION_FAILED(53),
  NON_EMPTY_GROUP(68),
  GROUP_ID_NOT_FOUND(69),
  MEMBER_ID_REQUIRED(79),
  GROUP_MAX_SIZE_REACHED(81),
  FENCED_INSTANCE_ID(82),
  GROUP_SUBSCRIBED_TO_TOPIC(86),
  PRODUCER_FENCED(90),
  TRANSACTIONAL_ID_NOT_FOUND(105),
  FENCED_MEMBER_EPOCH(110),
  UNRELEASED_INSTANCE_ID(111),
  STALE_MEMBER_EPOCH(113),
  TRANSACTION_ABORTABLE(120);

  private final int number;

  GroupCode(int number) {
    this.number = number;
  }

  /** The constant for a code that a coordinator returned. */
  public static GroupCode of(int number) {
    return Arrays.stream(values()).filter(code -> code.number == number).findAny().orElseThrow();
  }

  public int number() {
    return number;
  }

  /** A response that has only this code. */
  public KafkaGroupResponse response() {
    return response("");
  }

  /** A join's response with this code, and the member id for the client's next join. */
  public KafkaGroupResponse response(String memberId) {
    return KafkaGroupResponse.newBuilder().setError(number).setMemberId(memberId).build();
  }
}
