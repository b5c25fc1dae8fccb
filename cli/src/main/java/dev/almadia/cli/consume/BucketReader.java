// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.consume;

import dev.almadia.broker.backup.RegistryObjects;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.metadata.core.topics.TopicTiering;
import dev.almadia.broker.partition.core.record.RecordFilter;
import dev.almadia.broker.partition.core.search.Search;
import dev.almadia.broker.partition.tier.Backups;
import dev.almadia.broker.partition.tier.RestoreWarning;
import dev.almadia.broker.partition.tier.SavedCluster;
import dev.almadia.broker.partition.tier.SavedPartition;
import dev.almadia.broker.schema.core.ParsedSchemas;
import dev.almadia.broker.schema.core.RecordDecoder;
import dev.almadia.broker.schema.core.Registry;
import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.Console;
import dev.almadia.cli.common.Errors;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.search.SearchProgress;
import dev.almadia.cli.topics.RestoredTopics;
import dev.almadia.client.ReadRecord;
import dev.almadia.codec.Searches;
import dev.almadia.internal.v1.CatalogTopic;
import dev.almadia.storage.objects.ObjectStore;
import dev.almadia.storage.objects.ObjectStoreException;
import dev.almadia.storage.objects.StoreAddress;
import dev.almadia.v1.DecodeRequest;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.Filter;
import dev.almadia.v1.RestoreGap;
import dev.almadia.v1.RestoredTopic;
import dev.almadia.v1.StoreHistory;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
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
      SearchProgress progress,
      Function<TopicLookup, RecordSink> openSink) {
    int number = history == null ? 1 : history;
    RestoredTopics.checkHistory(number);
    var check = RecordFilter.check(filter);
    if (Searches.isSearch(filter) && check.isRefused()) {
      throw CliException.usage(Errors.oneLine(check.error().message()));
    }
    StoreAddress address = options.address();
    try (ObjectStore store = address.open()) {
      int slash = source.indexOf('/');
      String clusterId = slash < 0 ? onlyCluster(store) : source.substring(0, slash);
      SavedCluster cluster = SavedCluster.read(store, "source", clusterId, number, null);
      CatalogTopic topic = cluster.topic(store, source.substring(slash + 1));
      Source found = new Source(store, cluster, topic, progress);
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

  private static final class Source implements TopicLookup {
    private final ObjectStore store;
    private final SavedCluster cluster;
    private final CatalogTopic topic;
    private final SearchProgress progress;
    private @Nullable Registry registry;

    Source(ObjectStore store, SavedCluster cluster, CatalogTopic topic, SearchProgress progress) {
      this.store = store;
      this.cluster = cluster;
      this.topic = topic;
      this.progress = progress;
    }

    private String name() {
      return topic.getTopic().getTopic();
    }

    @Override
    public int partitionsOf(String name) {
      return topic.getTopic().getPartitions();
    }

    @Override
    public Decoder decoder(DecodeRequest choices, Console console) {
      if (!cluster.newestCatalog().hasRegistry()) {
        console.say("almadia: object storage has no schema registry of this cluster");
      }
      RecordDecoder decoder = open(choices.toBuilder().setTopic(name()).build(), console::say);
      return (_, records) -> records.stream().map(decoder::decode).toList();
    }

    /** Decodes with the registry that the cluster has saved. */
    private RecordDecoder open(DecodeRequest request, Consumer<String> notes) {
      if (registry == null) {
        registry = RegistryObjects.read(store, cluster, one -> notes.accept("almadia: " + one));
      }
      return new RecordDecoder(
          registry,
          new ParsedSchemas(ParsedSchemas.CACHE_BYTES),
          request,
          topic.getTopic().getConfig());
    }

    private Search search(Filter filter, OffsetRange range, RecordSink sink) {
      return new Search(
          range.addTimes(filter),
          Searches.isSearch(filter)
              ? open(RecordDecoder.requestOf(name(), filter), sink::say)::decode
              : Search.Decoder.NONE);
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
      Search search = search(filter, range, sink);
      Predicate<ReadRecord> take =
          read ->
              search.matches(read.record(), read.appendTimeMs())
                  ? sink.write(name(), read)
                  : sink.wantsMore();
      BooleanSupplier flush =
          () -> {
            boolean isRead = sink.flush();
            progress.set(search.report());
            progress.update();
            return isRead && sink.wantsMore();
          };
      Set<RestoreWarning> warnings = EnumSet.noneOf(RestoreWarning.class);
      for (int number : numbers) {
        if (!sink.wantsMore() || !sink.flush()) {
          break;
        }
        SavedPartition saved = cluster.partition(store, topic, number);
        histories = joined(histories, saved);
        List<RestoreGap> gaps = new BucketScan(store, saved, number, range).run(take, flush);
        progress.set(search.report());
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
}
