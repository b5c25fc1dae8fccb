// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.twin;

import java.util.List;
import java.util.Set;
import org.apache.kafka.common.message.CreateDelegationTokenRequestData;
import org.apache.kafka.common.message.DescribeDelegationTokenRequestData;
import org.apache.kafka.common.message.ExpireDelegationTokenRequestData;
import org.apache.kafka.common.message.RenewDelegationTokenRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;

/** Sequences for delegation tokens, which a Kafka with its defaults announces and refuses. */
final class TokenSequences {
  /** The refusal is the right answer to these APIs. */
  static final Set<ApiKeys> APIS =
      Set.of(
          ApiKeys.CREATE_DELEGATION_TOKEN,
          ApiKeys.RENEW_DELEGATION_TOKEN,
          ApiKeys.EXPIRE_DELEGATION_TOKEN,
          ApiKeys.DESCRIBE_DELEGATION_TOKEN);

  private TokenSequences() {}

  static List<Sequence> named(String name) {
    return List.of(Sequence.of(name, TokenSequences::refusals, APIS.toArray(ApiKeys[]::new)));
  }

  private static void refusals(Round round) {
    round.inAnyOrder(
        () -> call(round, "create", new CreateDelegationTokenRequestData().setMaxLifetimeMs(-1)),
        () -> call(round, "renew", new RenewDelegationTokenRequestData()),
        () -> call(round, "expire", new ExpireDelegationTokenRequestData()),
        () -> call(round, "describe", new DescribeDelegationTokenRequestData().setOwners(null)));
  }

  private static void call(Round round, String step, ApiMessage request) {
    round.call(step, request);
    maskToken(round);
  }

  /** A refusal has no token, so its owner and its times mean nothing. */
  static void maskToken(Round round) {
    round.mask("(principal|tokenRequester|.*TimestampMs).*");
  }
}
