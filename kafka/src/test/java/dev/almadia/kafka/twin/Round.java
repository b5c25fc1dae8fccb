// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.twin;

import static dev.almadia.broker.Waits.await;

import dev.almadia.kafka.RawClient;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.function.Predicate;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.RequestHeader;

/**
 * One run of a sequence against one broker. It uses one version of each API, as a client does, and
 * sends each request on a random one of its connections. One thread.
 */
final class Round implements AutoCloseable {
  /** Begins the names of all rounds. */
  static final String PREFIX = "twin-";

  private static final int CONNECTIONS = 3;
  private static final Duration ANSWER_TIME = Duration.ofSeconds(40);

  /** All clients repeat a request after these, so they are no answer. */
  private static final Set<Errors> PASSING =
      EnumSet.of(
          Errors.CONCURRENT_TRANSACTIONS,
          Errors.COORDINATOR_LOAD_IN_PROGRESS,
          Errors.COORDINATOR_NOT_AVAILABLE,
          Errors.NOT_COORDINATOR);

  private final Side side;
  private final String prefix;
  private final Random random;
  private final Random connectionDraws;
  private final Fields fields;
  private final Map<ApiKeys, Short> versions = new EnumMap<>(ApiKeys.class);
  private final Map<Integer, RawClient> connections = new HashMap<>();
  private final List<String> topics = new ArrayList<>();
  private final List<Answer> answers = new ArrayList<>();

  /** A request that was sent, and whose response is not read yet. */
  record Sent(int connection, RequestHeader header) {}

  /** A topic of the round. */
  record Topic(String name, Uuid id) {}

  /** The run tells the names of this round from those of earlier tests on the same broker. */
  Round(Side side, Sequence sequence, int number, long seed, String run) {
    this.side = side;
    this.prefix = PREFIX + run + "-";
    this.random =
        new Random(
            new Random(seed + 31L * sequence.name().hashCode()).nextLong() * (2L * number + 1));
    this.connectionDraws = new Random(random.nextLong());
    this.fields = new Fields(prefix);
    for (ApiKeys api : ApiKeys.values()) {
      List<Short> all = Sequence.versionsOf(api);
      if (!all.isEmpty()) {
        int turn = random.nextInt(all.size());
        versions.put(
            api,
            all.get(
                sequence.apis().contains(api)
                    ? (int) Math.floorMod(number + seed, (long) all.size())
                    : turn));
      }
    }
  }

  Random random() {
    return random;
  }

  @SafeVarargs
  final <T> T oneOf(T... values) {
    return values[random.nextInt(values.length)];
  }

  /** Runs steps in a random order. */
  void inAnyOrder(Runnable... steps) {
    List<Runnable> order = new ArrayList<>(List.of(steps));
    Collections.shuffle(order, random);
    order.forEach(Runnable::run);
  }

  short version(ApiKeys api) {
    return versions.get(api);
  }

  /** A name for a topic, group or id that no other round has. */
  String name(String name) {
    return prefix + name;
  }

  /** Shows a text that the broker has chosen, such as a member id, under a fixed name. */
  void alias(String text, String alias) {
    fields.alias(text, alias);
  }

  /** Creates a topic, and waits for its leaders. Configs are pairs of name and value. */
  Topic topic(String name, int partitions, String... configs) {
    var topic = new CreateTopicsRequestData.CreatableTopic().setName(name(name));
    topic.setNumPartitions(partitions).setReplicationFactor((short) 1);
    for (int i = 0; i < configs.length; i += 2) {
      topic
          .configs()
          .add(
              new CreateTopicsRequestData.CreatableTopicConfig()
                  .setName(configs[i])
                  .setValue(configs[i + 1]));
    }
    var request = new CreateTopicsRequestData().setTimeoutMs(30_000);
    request.topics().add(topic);
    var made = this.<CreateTopicsResponseData>quiet(request).topics().iterator().next();
    Errors.forCode(made.errorCode()).maybeThrow();
    awaitLeaders(topic.name(), partitions);
    return new Topic(topic.name(), made.topicId());
  }

  /** The topic is deleted when the round ends. */
  void awaitLeaders(String topic, int partitions) {
    topics.add(topic);
    var asked = new ListOffsetsRequestData.ListOffsetsTopic().setName(topic);
    for (int i = 0; i < partitions; i++) {
      asked
          .partitions()
          .add(
              new ListOffsetsRequestData.ListOffsetsPartition()
                  .setPartitionIndex(i)
                  .setTimestamp(-1));
    }
    var request =
        new ListOffsetsRequestData()
            .setReplicaId(-1)
            .setTimeoutMs(30_000)
            .setTopics(List.of(asked));
    until(() -> isSuccess(exchange(0, request, latest(request))));
  }

  /** Has the broker create the coordinators of groups (0) or of transactions (1). */
  void awaitCoordinator(int keyType) {
    quiet(
        new FindCoordinatorRequestData()
            .setKeyType((byte) keyType)
            .setCoordinatorKeys(List.of(prefix)));
  }

  /**
   * Sends a request in the round's version, and compares the response. Null if the broker closes.
   */
  <R extends ApiMessage> R call(String step, ApiMessage request) {
    return call(step, request, version(ApiKeys.forId(request.apiKey())));
  }

  <R extends ApiMessage> R call(String step, ApiMessage request, int version) {
    return callOn(connectionDraws.nextInt(CONNECTIONS), step, request, version);
  }

  /** Any number names a connection. Those from 3 on get no other requests. */
  <R extends ApiMessage> R callOn(int connection, String step, ApiMessage request, int version) {
    return compare(
        step, ApiKeys.forId(request.apiKey()), version, exchange(connection, request, version));
  }

  /**
   * Repeats a request until the broker has caught up with an earlier change, and compares that
   * response.
   */
  @SuppressWarnings("unchecked")
  <R extends ApiMessage> R callUntil(String step, ApiMessage request, Predicate<R> isSettled) {
    short version = version(ApiKeys.forId(request.apiKey()));
    until(() -> isSettled.test((R) exchange(0, request, version).data()));
    return call(step, request);
  }

  /** Sends a request in its newest version, and does not compare the response. */
  @SuppressWarnings("unchecked")
  <R extends ApiMessage> R quiet(ApiMessage request) {
    return (R) exchange(0, request, latest(request)).data();
  }

  /** Sends a request whose response comes later, or never. Use a connection from 3 on. */
  Sent send(int connection, ApiMessage request, int version) {
    try {
      return new Sent(connection, connection(connection).send(request, version));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  <R extends ApiMessage> R receive(String step, Sent sent) {
    return compare(step, sent.header().apiKey(), sent.header().apiVersion(), read(sent));
  }

  /** Takes fields out of the last answer that no two brokers share, such as times and sizes. */
  void mask(String pathPattern) {
    answers
        .get(answers.size() - 1)
        .fields()
        .replaceAll((path, value) -> path.matches(pathPattern) ? "masked" : value);
  }

  /** Lists the last response again, so that aliases for its own texts apply. */
  void relist(ApiMessage response) {
    Map<String, String> last = answers.get(answers.size() - 1).fields();
    last.clear();
    last.putAll(fields.of(response));
  }

  /** Uses this connection under a number from now on. */
  void use(int connection, RawClient client) {
    disconnect(connection);
    connections.put(connection, client);
  }

  void disconnect(int connection) {
    RawClient client = connections.remove(connection);
    try {
      if (client != null) {
        client.close();
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  void until(Callable<Boolean> condition) {
    await()
        .atMost(ANSWER_TIME)
        .pollInSameThread()
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(20))
        .until(condition);
  }

  Side side() {
    return side;
  }

  List<Answer> answers() {
    return answers;
  }

  @SuppressWarnings("unchecked")
  private <R extends ApiMessage> R compare(
      String step, ApiKeys api, int version, AbstractResponse response) {
    Map<String, String> listed =
        response == null
            ? new HashMap<>(Map.of("connection", "closed"))
            : fields.of(response.data());
    answers.add(new Answer(step, api, (short) version, listed, isSuccess(response)));
    return response == null ? null : (R) response.data();
  }

  private static boolean isSuccess(AbstractResponse response) {
    return response != null
        && response.errorCounts().keySet().stream().allMatch(Errors.NONE::equals);
  }

  private static short latest(ApiMessage request) {
    return ApiKeys.forId(request.apiKey()).latestVersion(false);
  }

  private AbstractResponse exchange(int connection, ApiMessage request, int version) {
    AbstractResponse[] last = {null};
    until(() -> {
      last[0] = read(send(connection, request, version));
      return last[0] == null || Collections.disjoint(last[0].errorCounts().keySet(), PASSING);
    });
    return last[0];
  }

  private AbstractResponse read(Sent sent) {
    try {
      return AbstractResponse.parseResponse(
          connection(sent.connection()).receiveFrame(), sent.header());
    } catch (SocketTimeoutException e) {
      throw new UncheckedIOException(e);
    } catch (IOException closed) {
      disconnect(sent.connection());
      return null;
    }
  }

  private RawClient connection(int number) throws IOException {
    if (!connections.containsKey(number)) {
      connections.put(number, side.connect().waitingAtMost(ANSWER_TIME));
    }
    return connections.get(number);
  }

  @Override
  public void close() {
    List.copyOf(connections.keySet()).forEach(this::disconnect);
    if (!topics.isEmpty()) {
      exchange(
          0,
          new DeleteTopicsRequestData()
              .setTopicNames(topics.stream().distinct().toList())
              .setTimeoutMs(30_000),
          5);
      disconnect(0);
    }
  }
}
