// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.consume;

import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.ClientCommand;
import dev.almadia.cli.common.Console;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.common.ExitHook;
import dev.almadia.cli.common.GlobalOptions;
import dev.almadia.cli.search.FilterOptions;
import dev.almadia.cli.search.SearchProgress;
import dev.almadia.cli.text.Units;
import dev.almadia.cli.topics.RestoredTopics;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.AlmadiaException;
import dev.almadia.client.ReadOptions;
import dev.almadia.client.ReadRecord;
import dev.almadia.client.Subscription;
import dev.almadia.codec.Searches;
import dev.almadia.v1.DecodeRequest;
import dev.almadia.v1.Filter;
import dev.almadia.v1.RestoredTopic;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Reads records from an offset range or as a group member, and prints them. */
@Command(
    name = "consume",
    description = {
      "Read records of topics, by default one line of JSON each.",
      "Without options it shows only new records, until Ctrl-C.",
      "--offset start shows the existing records and waits for more; --until-end"
          + " shows them and stops at the current end. A range with an end (47:99) stops there.",
      "A search (--key, --search, --where) without --offset, --follow or -g reads all existing records, and stops.",
      "With a group (-g) it resumes at the committed offsets, and commits what it has" + " printed."
    },
    footer = {
      "  almadia consume orders                         # new records, as they come",
      "  almadia consume orders --until-end             # all that it has now",
      "  almadia consume orders --offset -10 -n 10 --until-end -f '%%p/%%o %%k: %%v\\n'",
      "  almadia consume orders -O @-1h:now -p 0,3",
      "  almadia consume 'orders-*' payments            # several topics",
      "  almadia consume orders --until-end -o csv > orders.csv",
      "  almadia consume orders --decode                # Avro or Protobuf as JSON",
      "  almadia consume orders -O start:@2026-09-01 --key-prefix customer-7",
      "  almadia consume orders --search refund         # in all that it has now",
      "  almadia consume orders --where 'total >= 100' -O @-1h:now",
      "  almadia consume -g billing orders payments     # as a member of a group",
      "  almadia consume -g billing orders --until-end  # what it has not read yet",
      ""
    })
public final class ConsumeCommand extends ClientCommand implements GlobalOptions.PrintsRecords {
  @Mixin private GroupReader reading;

  @Parameters(
      arity = "1..*",
      paramLabel = "TOPIC",
      description = "Names of topics, or a pattern such as 'orders-*'")
  private List<String> topics = new ArrayList<>();

  @Option(
      names = {"-O", "--offset"},
      paramLabel = "RANGE",
      description =
          "start, end, 47, -100 (the last 100 of each partition; with -n, of the whole"
              + " topic), +5 (after the start), 47:99, :end, @-1h:now, @2026-09-01; the end is"
              + " exclusive (default end; with --until-end, start)")
  private @Nullable String range;

  @Option(
      names = {"-p", "--partition"},
      split = ",",
      paramLabel = "N",
      description = "Only these partitions (default: all)")
  private List<Integer> partitions = new ArrayList<>();

  @Option(
      names = {"-n", "--count"},
      paramLabel = "N",
      description = "Stop after this many records")
  private long count = Long.MAX_VALUE;

  @Mixin private RecordPrinter printer;

  @Option(
      names = "--follow",
      description = "Keep waiting for new records (default if RANGE has no end)")
  private boolean follow;

  @Option(
      names = "--from-beginning",
      description = "The same as --offset start; with -g, as --from start")
  private boolean fromBeginning;

  @Option(
      names = "--until-end",
      description = "Stop at the current end; without --offset or -g, begin at the start")
  private boolean untilEnd;

  @Option(
      names = "--max-lateness",
      paramLabel = "TIME",
      converter = Units.TimeConverter.class,
      description =
          "With a range that ends at a time: assume that records arrive at most this"
              + " late, and stop there (default: scan to the current end of the topic)")
  private @Nullable Duration latenessMax;

  @Mixin private FilterOptions conditions;

  @Mixin private FetchOptions choices;

  @Mixin private BucketReader store;

  @Option(names = "--meta", description = "Show progress per partition on standard error")
  private boolean meta;

  private long written;

  /** With --meta: how far each partition was last said to be. */
  private final Map<String, Long> shownOffsets = new HashMap<>();

  @Override
  public Integer call() {
    printer.check(conditions.isSearch());
    if (count < 1) {
      throw CliException.usage("-n must be at least 1");
    }
    if (fromBeginning && (range != null || reading.from != null)) {
      throw CliException.usage("--from-beginning names the start; leave out --offset and --from");
    }
    if (fromBeginning && reading.group == null) {
      range = "start";
    }
    Filter filter = printer.addViews(conditions.toFilter());
    boolean hasReports = Searches.isSearch(filter) && reading.group == null;
    SearchProgress progress = new SearchProgress(console, global.color, hasReports);
    ExitHook interrupt =
        hasReports
            ? new ExitHook("almadia-end-of-search", () -> interrupted(progress))
            : console.endsByInterrupt();
    try (interrupt;
        progress) {
      if (store.options.location != null) {
        return readStore(filter, progress);
      }
      store.checkUnused();
      return reading.group == null ? readRange(filter, progress) : readAsMember(filter, progress);
    }
  }

  private void interrupted(SearchProgress progress) {
    progress.hide();
    console.sayLast("the search was interrupted");
    progress.summarize();
  }

  private int readStore(Filter filter, SearchProgress progress) {
    if (reading.group != null || follow || hasSeveralTopics()) {
      throw CliException.usage(
          "--from-store reads what one topic has uploaded so far; name one, and leave out -g and --follow");
    }
    reading.checkUnused();
    OffsetRange wanted = OffsetRange.parse(range == null ? "start" : range, Instant.now());
    if (isOfWholeTopic(wanted)) {
      throw CliException.usage(
          "--from-store counts the last records in each partition; leave out -n, or name one with -p");
    }
    RestoredTopic read =
        store.run(
            topics.get(0),
            wanted,
            partitions,
            filter,
            progress,
            lookup -> new Lines(lookup, progress));
    RestoredTopics.sayHistories(read.getHistory(), read.getHistoriesList(), console);
    return RestoredTopics.exitCode(List.of(read), console);
  }

  private int readAsMember(Filter filter, SearchProgress progress) {
    if (range != null || !partitions.isEmpty()) {
      throw CliException.usage(
          "a group chooses its partitions and offsets; leave out --offset and --partition."
              + " --from says where a new group starts; 'almadia groups seek' moves one");
    }
    if (follow && untilEnd) {
      throw CliException.usage("--follow never ends; leave out --until-end");
    }
    ReadOptions options = choices.toOptions(filter);
    try (AlmadiaClient client = global.connect()) {
      if (Searches.isSearch(filter)) {
        FilterOptions.requireFeature(client.admin());
        console.say(
            "almadia: a group searches only the records that it has not read, and commits past"
                + " those that do not match; leave out -g to search all, with a report");
      }
      Lines lines = new Lines(new BrokerLookup(client), progress);
      reading.run(client, global.timeoutOrDefault(), topics, options, untilEnd, lines);
      lines.end();
      return ExitCode.OK;
    }
  }

  private final class BrokerLookup implements TopicLookup {
    private final AlmadiaClient client;

    BrokerLookup(AlmadiaClient client) {
      this.client = client;
    }

    @Override
    public Decoder decoder(DecodeRequest views, Console console) {
      return new BrokerDecoder(client.schemas(), views, console);
    }

    /** Records can be read while the metadata has no leader, so a failure does not end the read. */
    @Override
    public int partitionsOf(String topic) {
      try {
        return client.admin().getTopic(topic).getPartitions();
      } catch (AlmadiaException e) {
        console.say(
            ("almadia: warning: topic '" + topic + "' cannot be described (" + e.reason() + ")")
                + "; to load this output, add --keep-partitions");
        return 0;
      }
    }
  }

  private final class Lines implements RecordSink {
    private final RecordOutput output;
    private final SearchProgress progress;

    Lines(TopicLookup lookup, SearchProgress progress) {
      this.progress = progress;
      output = printer.open(console, global, lookup, hasSeveralTopics());
    }

    @Override
    public void end() {
      progress.hide();
      output.end();
      progress.summarize();
      if (meta) {
        console.say(Units.records(written));
      }
    }

    @Override
    public boolean write(String topic, ReadRecord record) {
      if (!wantsMore()) {
        return false;
      }
      progress.hide();
      progress.found(1);
      output.write(topic, record);
      written++;
      return true;
    }

    @Override
    public long wanted() {
      return count - written;
    }

    @Override
    public boolean flush() {
      return output.flush();
    }

    @Override
    public boolean hasReader() {
      return console.hasReader();
    }

    @Override
    public void say(String line) {
      progress.hide();
      console.say(line);
    }

    @Override
    public void hint(String line) {
      progress.hide();
      console.hint(line);
    }
  }

  private int readRange(Filter filter, SearchProgress progress) {
    reading.checkUnused();
    // A search that only waited for new records would look as if nothing matched.
    untilEnd |= conditions.isSearch() && range == null && !follow;
    String unnamed = untilEnd ? "start" : "end";
    OffsetRange asked = OffsetRange.parse(range == null ? unnamed : range, Instant.now());
    if (follow && (untilEnd || asked.to() != null)) {
      throw CliException.usage("--follow never ends; leave out --until-end and the range's end");
    }
    if (latenessMax != null && (asked.to() == null || !asked.to().isTime())) {
      throw CliException.usage("--max-lateness needs a range that ends at a time");
    }
    OffsetRange wanted =
        asked.to() == null && untilEnd ? new OffsetRange(asked.from(), OffsetRange.end()) : asked;
    if (hasSeveralTopics() && isOfWholeTopic(wanted)) {
      throw CliException.usage(
          "--offset -N with -n reads the last records of one topic; name one, or leave out -n");
    }
    try (AlmadiaClient client = global.connect()) {
      if (Searches.isSearch(filter)) {
        FilterOptions.requireFeature(client.admin());
      }
      RangeReader.Request order =
          new RangeReader.Request(
              TopicPatterns.expand(client.admin(), topics),
              wanted,
              partitions,
              choices.toOptions(filter),
              latenessMax);
      Lines lines = new Lines(new BrokerLookup(client), progress);
      RangeReader ranges =
          new RangeReader(
              client, order, lines, progress, (name, chunk) -> showProgress(name, chunk, lines));
      if (isOfWholeTopic(wanted)) {
        ranges.runNewest(choices.skipsLost());
      } else {
        ranges.run(choices.skipsLost());
      }
      lines.end();
      return ExitCode.OK;
    }
  }

  private boolean hasSeveralTopics() {
    return topics.size() > 1 || TopicPatterns.isPattern(topics.getFirst());
  }

  /** A request for the last ten records means those of the whole topic, not of each partition. */
  private boolean isOfWholeTopic(OffsetRange wanted) {
    return count != Long.MAX_VALUE
        && partitions.size() != 1
        && wanted.from().position().hasTailRecords()
        && (wanted.to() == null || wanted.to().equals(OffsetRange.end()));
  }

  private void showProgress(String partition, Subscription.Chunk chunk, RecordSink sink) {
    Long shown = meta ? shownOffsets.put(partition, chunk.nextOffset()) : null;
    if (meta && (shown == null || shown != chunk.nextOffset())) {
      sink.say(
          String.format(
              Locale.ROOT,
              "partition %s: next %d of %d%s%s",
              partition,
              chunk.nextOffset(),
              chunk.highWatermark(),
              chunk.caughtUp() ? ", caught up" : "",
              chunk.stalenessMs() == 0
                  ? ""
                  : ", from broker " + chunk.servedBy() + ", " + chunk.stalenessMs() + " ms old"));
    }
  }
}
