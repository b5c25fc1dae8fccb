// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.twin;

import java.security.GeneralSecurityException;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.message.AlterClientQuotasRequestData;
import org.apache.kafka.common.message.AlterClientQuotasRequestData.EntityData;
import org.apache.kafka.common.message.AlterClientQuotasRequestData.EntryData;
import org.apache.kafka.common.message.AlterClientQuotasRequestData.OpData;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData.ScramCredentialDeletion;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData.ScramCredentialUpsertion;
import org.apache.kafka.common.message.DescribeClientQuotasRequestData;
import org.apache.kafka.common.message.DescribeClientQuotasRequestData.ComponentData;
import org.apache.kafka.common.message.DescribeClientQuotasResponseData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsRequestData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsRequestData.UserName;
import org.apache.kafka.common.message.DescribeUserScramCredentialsResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.security.scram.internals.ScramFormatter;
import org.apache.kafka.common.security.scram.internals.ScramMechanism;

/** The sequences of passwords and quotas, and the steps that all secured sequences share. */
final class SecuritySequences {
  private static final String USER = "user";
  private static final String IN = "producer_byte_rate";
  private static final String OUT = "consumer_byte_rate";
  private static final int EXACT = 0;
  private static final int DEFAULT = 1;
  private static final int ANY = 2;
  private static final int ITERATIONS = 4_096;
  private static final byte[] SALT = {1, 2, 3};

  private final Round round;
  private final String ann;
  private final String bob;

  private SecuritySequences(Round round) {
    this.round = round;
    ann = round.name("ann");
    bob = round.name(round.oneOf("bob", "bob@example.org", "b,o=b", "böb"));
  }

  static List<Sequence> all() {
    return List.of(
        Sequence.of(
            "passwords",
            round -> new SecuritySequences(round).passwords(),
            ApiKeys.ALTER_USER_SCRAM_CREDENTIALS,
            ApiKeys.DESCRIBE_USER_SCRAM_CREDENTIALS),
        Sequence.of(
            "quotas",
            round -> new SecuritySequences(round).quotas(),
            ApiKeys.ALTER_CLIENT_QUOTAS,
            ApiKeys.DESCRIBE_CLIENT_QUOTAS));
  }

  /**
   * Waits until all earlier changes are in effect. Kafka answers a change before its broker applies
   * it, and shows a quota before the other changes of the same batch. So this takes two quotas.
   */
  static void settle(Round round) {
    // Answers leave this name out, like those of other rounds.
    String marker = Round.PREFIX + "marker-" + round.name("").hashCode();
    round.quiet(alter(quota(marker, set(IN, 1))));
    round.until(() -> hasQuota(round, marker));
    round.quiet(alter(quota(marker, remove(IN))));
    round.until(() -> !hasQuota(round, marker));
  }

  private static boolean hasQuota(Round round, String user) {
    DescribeClientQuotasResponseData found = round.quiet(find(true, filter(USER, EXACT, user)));
    return !found.entries().isEmpty();
  }

  /** Gives a user the password of {@link SecuredSide} for one mechanism, and settles. */
  static void createUser(Round round, String user, String mechanism)
      throws GeneralSecurityException {
    ScramMechanism scram = ScramMechanism.forMechanismName(mechanism);
    byte[] salted =
        new ScramFormatter(scram).saltedPassword(SecuredSide.PASSWORD, SALT, ITERATIONS);
    round.quiet(upsert(password(user, scram.type()).setSaltedPassword(salted)));
    settle(round);
  }

  private void passwords() {
    round.call("unknown", describe(ann));
    round.call("set", upsert(password(ann, 1), password(bob, 2).setIterations(16_384)));
    round.call("second", upsert(password(ann, 2).setIterations(round.oneOf(4_097, 8_192))));
    round.inAnyOrder(
        () -> round.call("nothing", upsert()),
        () -> round.call("no-name", upsert(password("", 1))),
        () -> round.call("delete-no-name", delete("", 1)),
        () -> round.call("mechanism", upsert(password(ann, round.oneOf(0, 3, -1)))),
        () -> round.call("delete-mechanism", delete(ann, round.oneOf(0, 3, -1))),
        () -> round.call("no-name-or-mechanism", upsert(password("", 0))),
        () -> round.call("few", upsert(password(ann, 1).setIterations(round.oneOf(-1, 0, 4_095)))),
        () -> round.call("many", upsert(password(ann, 1).setIterations(16_385))),
        () -> round.call("twice", upsert(password(ann, 1), password(ann, 1))),
        () -> round.call("delete-twice", delete(ann, 1, 1)),
        () -> round.call("both-ways", delete(ann, 1).setUpsertions(List.of(password(ann, 1)))),
        () -> round.call("delete-missing", delete(bob, 1)),
        () -> round.call("delete-unknown", delete(round.name("nobody"), 1)),
        () -> round.call("one-fails", upsert(password(round.name("cat"), 1), password(bob, 0))));
    settle(round);
    round.inAnyOrder(
        () -> round.call("describe", describe(ann, bob, round.name("nobody"), "")),
        () -> round.call("describe-twice", describe(ann, bob, ann)),
        () -> describeAll(round.oneOf(null, List.of())));
    round.call("delete", delete(ann, round.oneOf(1, 2)));
    round.call("delete-last", delete(bob, 2));
    settle(round);
    round.call("deleted", describe(ann, bob));
    String other = round.name("other");
    round.call("two-mechanisms", upsert(password(other, 1), password(other, 2)));
    round.call("odd-name", upsert(password(round.name(round.oneOf("a b", "a:b", "a*")), 1)));
    round.call("unusable", upsert(password(other, 1).setSalt(new byte[0])));
    round.call("unusable", upsert(password(other, 1).setSaltedPassword(new byte[5])));
  }

  /** Only Almadia keeps the administrator's password among these. */
  private void describeAll(List<UserName> none) {
    DescribeUserScramCredentialsResponseData all =
        round.call("describe-all", describe().setUsers(none));
    all.results().removeIf(row -> row.user().equals(SecuredSide.ADMIN));
    round.relist(all);
  }

  private static ScramCredentialUpsertion password(String user, int mechanism) {
    return new ScramCredentialUpsertion()
        .setName(user)
        .setMechanism((byte) mechanism)
        .setIterations(ITERATIONS)
        .setSalt(SALT)
        .setSaltedPassword(new byte[mechanism == 2 ? 64 : 32]);
  }

  private static AlterUserScramCredentialsRequestData upsert(ScramCredentialUpsertion... rows) {
    return new AlterUserScramCredentialsRequestData().setUpsertions(List.of(rows));
  }

  private static AlterUserScramCredentialsRequestData delete(String user, int... mechanisms) {
    return upsert()
        .setDeletions(
            IntStream.of(mechanisms)
                .mapToObj(
                    one -> new ScramCredentialDeletion().setName(user).setMechanism((byte) one))
                .toList());
  }

  private static DescribeUserScramCredentialsRequestData describe(String... users) {
    return new DescribeUserScramCredentialsRequestData()
        .setUsers(Stream.of(users).map(user -> new UserName().setName(user)).toList());
  }

  private void quotas() {
    String subject = "CN=" + round.name("shop");
    list("none", find(false));
    round.call("set", alter(quota(ann, set(IN, 1), set(OUT, 1e15)), quota(bob, set(OUT, 1_024))));
    round.call("subject", alter(quota(subject, set(IN, 5))));
    round.call("default", alter(quota(null, set(IN, 1e12))));
    refusedQuotas();
    settle(round);
    filters();
    round.call("change", alter(quota(ann, remove(IN), set(OUT, 7)), quota(bob, remove(OUT))));
    round.call("remove-default", alter(quota(null, remove(IN), remove(OUT))));
    settle(round);
    list("changed", find(false));
    String other = round.name("other");
    round.call("twice", alter(quota(other, set(IN, 1)), quota(other, set(OUT, 2))));
    round.call("key-twice", alter(quota(other, set(IN, 1), set(IN, 2))));
    for (String key : List.of("request_percentage", "controller_mutation_rate")) {
      round.call("left-out", alter(quota(other, set(key, 50))).setValidateOnly(true));
    }
    round.call("whole-subject", alter(quota(subject + ",O=x", set(IN, 5))).setValidateOnly(true));
    var client = quota(other, set(IN, 1)).setEntity(List.of(entity("client-id", other)));
    round.call("left-out", alter(client).setValidateOnly(true));
  }

  private void refusedQuotas() {
    var unknownType = quota(ann, set(IN, 1)).setEntity(List.of(entity("planet", ann)));
    round.inAnyOrder(
        () -> round.call("nothing", alter()),
        () -> round.call("no-change", alter(quota(ann))),
        () -> round.call("validate", alter(quota(ann, set(IN, 9))).setValidateOnly(true)),
        () -> round.call("value", alter(quota(ann, set(IN, round.oneOf(0.0, -1.0, 0.5, 1.5))))),
        () -> round.call("huge", alter(quota(ann, set(IN, round.oneOf(1e19, Double.MAX_VALUE))))),
        () -> round.call("key", alter(quota(ann, set(IN, 3), set(round.oneOf("", "x"), 1)))),
        () -> round.call("remove-unset", alter(quota(bob, remove(IN)))),
        () -> round.call("remove-other", alter(quota(ann, remove("request_percentage")))),
        () -> round.call("remove-unknown", alter(quota(round.name("nobody"), remove(IN)))),
        () -> round.call("no-name", alter(quota("", set(IN, 1))).setValidateOnly(true)),
        () -> round.call("no-entity", alter(quota(ann, set(IN, 1)).setEntity(List.of()))),
        () -> round.call("type", alter(unknownType)));
  }

  private void filters() {
    boolean strict = round.oneOf(true, false);
    ComponentData any = filter(USER, ANY, null);
    round.inAnyOrder(
        () -> list("all", find(false)),
        () -> list("strictly-nothing", find(true)),
        () -> list("exact", find(strict, filter(USER, EXACT, round.oneOf(ann, bob)))),
        () -> list("unknown", find(strict, filter(USER, EXACT, round.oneOf("", "*", "x")))),
        () -> list("of-default", find(strict, filter(USER, DEFAULT, null))),
        () -> list("any", find(strict, any)),
        () -> list("clients", find(strict, filter(round.oneOf("client-id", "ip"), ANY, null))),
        () -> list("pairs", find(strict, any, filter("client-id", DEFAULT, null))),
        () -> list("with-address", find(strict, any, filter("ip", ANY, null))),
        () -> list("type-twice", find(strict, any, filter(USER, EXACT, ann))),
        () -> list("no-type", find(strict, filter("", ANY, null))),
        () -> list("unknown-type", find(strict, filter("planet", ANY, null))),
        () -> list("no-match", find(strict, filter(USER, EXACT, null))),
        () -> list("needless-match", find(strict, filter(USER, round.oneOf(1, 2), ann))),
        () -> list("match-type", find(strict, filter(USER, round.oneOf(-1, 3), null))));
  }

  /** Leaves out the users of other rounds. */
  private void list(String step, DescribeClientQuotasRequestData request) {
    DescribeClientQuotasResponseData found = round.call(step, request);
    if (found.entries() != null) {
      found
          .entries()
          .removeIf(row -> row.toString().replace(round.name(""), "").contains(Round.PREFIX));
      round.relist(found);
    }
  }

  private static EntityData entity(String type, String name) {
    return new EntityData().setEntityType(type).setEntityName(name);
  }

  private static EntryData quota(String user, OpData... changes) {
    return new EntryData().setEntity(List.of(entity(USER, user))).setOps(List.of(changes));
  }

  private static OpData set(String key, double value) {
    return new OpData().setKey(key).setValue(value);
  }

  private static OpData remove(String key) {
    return new OpData().setKey(key).setRemove(true);
  }

  private static AlterClientQuotasRequestData alter(EntryData... entries) {
    return new AlterClientQuotasRequestData().setEntries(List.of(entries));
  }

  private static ComponentData filter(String type, int matchType, String match) {
    return new ComponentData().setEntityType(type).setMatchType((byte) matchType).setMatch(match);
  }

  private static DescribeClientQuotasRequestData find(boolean strict, ComponentData... filters) {
    return new DescribeClientQuotasRequestData().setStrict(strict).setComponents(List.of(filters));
  }
}
