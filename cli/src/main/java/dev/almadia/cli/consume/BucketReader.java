// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.consume;

import dev.almadia.broker.backup.RegistryObjects;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.metadata.core.topics.TopicTiering;
import dev.almadia.broker.partition.tier.Backups;
import dev.almadia.broker.partition.tier.RestoreWarning;
import dev.almadia.broker.partition.tier.SavedCluster;
import dev.almadia.broker.partition.tier.SavedPartition;
import dev.almadia.broker.schema.core.ParsedSchemas;
import dev.almadia.broker.schema.core.RecordDecoder;
import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.Console;
import dev.almadia.cli.common.Errors;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.topics.RestoredTopics;
import dev.almadia.client.ReadRecord;
import dev.almadia.internal.v1.CatalogTopic;
import dev.almadia.storage.objects.ObjectStore;
import dev.almadia.storage.objects.ObjectStoreException;
import dev.almadia.storage.objects.StoreAddress;
import dev.almadia.v1.DecodeRequest;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.Filter;
import dev.almadia.v1.Record;
import dev.almadia.v1.RestoreGap;
import dev.almadia.v1.RestoredTopic;
import dev.almadia.v1.StoreHistory;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Reads a topic's uploaded records from the object store, without a broker. */
final class BucketReader {
  @Mixin StoreOptions options = new StoreOptions();

  @Option(
      names = "--history",
      paramLabel = "N",
      description =
          "With --from-store: which timeline to read, if the bucket has diverged ones (default 1)")
  private @Nullable Integer history;

  void checkUnused() {
    options.checkUnused();
    if (history != null) {
      throw CliException.usage("--history needs --from-store");
    }
  }

  /** Reads the partitions one after the other; all if none is named. Returns what they lack. */
  RestoredTopic run(
      String source,
      OffsetRange range,
      List<Integer> partitions,
      Filter filter,
      Function<TopicLookup, RecordSink> openSink) {
    int number = history == null ? 1 : history;
    RestoredTopics.checkHistory(number);
    StoreAddress address = options.address();
    try (ObjectStore store = address.open()) {
      int slash = source.indexOf('/');
      String clusterId = slash < 0 ? onlyCluster(store) : source.substring(0, slash);
      SavedCluster cluster = SavedCluster.read(store, "source", clusterId, number, null);
      Source found = new Source(store, cluster, cluster.topic(store, source.substring(slash + 1)));
      List<Integer> numbers = found.numbersOf(partitions);
      RecordSink sink = openSink.apply(found);
      RestoredTopic read;
      try {
        read = found.read(numbers, range, filter, sink);
      } finally {
        boolean _ = sink.flush();
      }
      sink.end();
      return read;
    } catch (BrokerException e) {
      throw new CliException(
          e.error().reason() == ErrorReason.ERROR_REASON_DATA_CORRUPTION
              ? ExitCode.FAILED
              : ExitCode.NOT_FOUND,
          Errors.oneLine(e.error().message()));
    } catch (ObjectStoreException e) {
      throw new CliException(
          e.reason() == ObjectStoreException.Reason.UNAVAILABLE
              ? ExitCode.UNAVAILABLE
              : ExitCode.FAILED,
          "cannot read " + address + ": " + StoreOptions.inOptions(e));
    }
  }

  private record Source(ObjectStore store, SavedCluster cluster, CatalogTopic topic)
      implements TopicLookup {
    private String name() {
      return topic.getTopic().getTopic();
    }

    @Override
    public int partitionsOf(String name) {
      return topic.getTopic().getPartitions();
    }

    /** Decodes with the registry that the cluster has saved. */
    @Override
    public Decoder decoder(String message, Console console) {
      if (!cluster.newestCatalog().hasRegistry()) {
        console.say("almadia: object storage has no schema registry of this cluster");
      }
      RecordDecoder decoder =
          new RecordDecoder(
              RegistryObjects.read(store, cluster, problem -> console.say("almadia: " + problem)),
              new ParsedSchemas(ParsedSchemas.CACHE_BYTES),
              DecodeRequest.newBuilder().setTopic(name()).setMessageName(message).build(),
              topic.getTopic().getConfig());
      return (_, records) -> records.stream().map(decoder::decode).toList();
    }

    List<Integer> numbersOf(List<Integer> named) {
      if (!TopicTiering.wasEverOn(topic.getTopic().getConfig())) {
        throw new CliException(
            ExitCode.PRECONDITION,
            "topic '" + name() + "' has uploaded nothing; it needs tiering=on");
      }
      if (named.stream().anyMatch(number -> number < 0 || number >= topic.getGroupIdsCount())) {
        throw new CliException(
            ExitCode.NOT_FOUND,
            "topic '" + name() + "' has partitions 0 to " + (topic.getGroupIdsCount() - 1));
      }
      return IntStream.range(0, topic.getGroupIdsCount())
          .filter(number -> named.isEmpty() || named.contains(number))
          .boxed()
          .toList();
    }

    RestoredTopic read(List<Integer> numbers, OffsetRange range, Filter filter, RecordSink sink) {
      List<StoreHistory> histories = cluster.histories(Stream.of());
      // Only a partition can have a number beyond the catalogs'. A wrong one must print nothing.
      for (int number = 0;
          number < topic.getGroupIdsCount() && histories.size() < cluster.history();
          number++) {
        histories = joined(histories, cluster.partition(store, topic, number));
      }
      cluster.checkHistory(histories);
      RestoredTopic.Builder report =
          RestoredTopic.newBuilder()
              .setTopic(name())
              .setHistory(cluster.history())
              .addAllProblems(cluster.problems(store, topic));
      Predicate<ReadRecord> take =
          read ->
              (matches(filter, read.record()) && range.times().contains(read.timestampMs()))
                  ? sink.write(name(), read)
                  : sink.wantsMore();
      Set<RestoreWarning> warnings = EnumSet.noneOf(RestoreWarning.class);
      for (int number : numbers) {
        if (!sink.wantsMore() || !sink.flush()) {
          break;
        }
        SavedPartition saved = cluster.partition(store, topic, number);
        histories = joined(histories, saved);
        List<RestoreGap> gaps =
            new BucketScan(store, saved, number, range)
                .run(take, () -> sink.flush() && sink.wantsMore());
        if (saved.isRebuilt()) {
          report.addRebuiltPartitions(number);
        }
        warnings.addAll(saved.warnings());
        if (!gaps.isEmpty()) {
          report.addIncompletePartitions(number).addAllGaps(SavedPartition.shortened(number, gaps));
        }
      }
      return report
          .addAllHistories(histories)
          .addAllWarnings(RestoreWarning.sentences(name(), warnings.stream()))
          .build();
    }

    private List<StoreHistory> joined(List<StoreHistory> known, SavedPartition partition) {
      return cluster.histories(Stream.of(known, partition.histories()));
    }
  }

  private static String onlyCluster(ObjectStore store) {
    List<String> clusters = Backups.clusters(store);
    if (clusters.size() != 1) {
      throw new CliException(
          ExitCode.NOT_FOUND,
          clusters.isEmpty()
              ? "no cluster has a metadata backup or a partition's folder there; check --from-store"
              : "several clusters are there; write CLUSTER_ID/TOPIC with one of "
                  + String.join(", ", clusters));
    }
    return clusters.get(0);
  }

  private static boolean matches(Filter filter, Record record) {
    return record.getKey().startsWith(filter.getKeyPrefix())
        && record.getHeadersList().containsAll(filter.getHeadersList());
  }
}
