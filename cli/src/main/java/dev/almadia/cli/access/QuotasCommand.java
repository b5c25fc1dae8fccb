// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.access;

import static dev.almadia.cli.access.AccessCall.cell;

import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.text.Table;
import dev.almadia.cli.text.Units;
import dev.almadia.client.AccessAdmin;
import dev.almadia.v1.DeleteQuotaResponse;
import dev.almadia.v1.ListQuotasResponse;
import dev.almadia.v1.PrincipalQuota;
import dev.almadia.v1.SetQuotaResponse;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code quotas} commands. */
@Command(
    name = "quotas",
    description = "Limit the rates, connections and topics of principals.",
    footer = {
      "  almadia quotas set billing --in 10MiB --connections 50",
      "  almadia quotas list",
      ""
    },
    commandListHeading = "%nCommands:%n",
    subcommands = {
      QuotasCommand.SetQuota.class,
      QuotasCommand.ListQuotas.class,
      QuotasCommand.Delete.class
    })
@SuppressWarnings("unused") // Filled in by picocli.
public final class QuotasCommand {
  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      description = "Show this help")
  private boolean help;

  @Command(
      name = "set",
      description = "Set limits of a principal. Its other limits stay; 0 removes a limit.",
      footer = {
        "  almadia quotas set billing --in 10MiB --connections 50",
        "  almadia quotas set '*' --requests 1000 --topics 20",
        ""
      })
  static final class SetQuota implements Runnable {
    @Mixin private AccessCall call;

    @Parameters(
        paramLabel = "PRINCIPAL",
        description = "A principal, or * for each one without a quota of its own")
    private String principal;

    @Option(
        names = "--in",
        paramLabel = "SIZE",
        converter = Units.SizeConverter.class,
        description = "Bytes per second that it may send to each broker")
    private @Nullable Long in;

    @Option(
        names = "--out",
        paramLabel = "SIZE",
        converter = Units.SizeConverter.class,
        description = "Bytes per second that it may receive from each broker")
    private @Nullable Long out;

    @Option(
        names = "--requests",
        paramLabel = "N",
        description = "Requests per second to each broker")
    private @Nullable Long requests;

    @Option(
        names = "--connections",
        paramLabel = "N",
        description = "Open connections to each broker")
    private @Nullable Integer connections;

    @Option(names = "--calls", paramLabel = "N", description = "Concurrent calls on each broker")
    private @Nullable Integer calls;

    @Option(names = "--topics", paramLabel = "N", description = "Topics that it may have created")
    private @Nullable Integer topics;

    @Option(names = "--partitions", paramLabel = "N", description = "Partitions of those topics")
    private @Nullable Integer partitions;

    @Override
    public void run() {
      if (Stream.of(in, out, requests, connections, calls, topics, partitions)
          .allMatch(Objects::isNull)) {
        throw CliException.usage("give at least one limit; see: almadia quotas set --help");
      }
      SetQuotaResponse done = call.make(access -> access.setQuota(changed(access.quotas())));
      call.printChange(
          done,
          table(List.of(done.getQuota())).render().stripTrailing(),
          done.getUnconfirmedBrokerIdsList());
    }

    private PrincipalQuota changed(List<PrincipalQuota> all) {
      List<String> names = List.of(principal, "spiffe://almadia/client/" + principal);
      PrincipalQuota.Builder quota = PrincipalQuota.newBuilder().setPrincipal(principal);
      all.stream()
          .filter(each -> names.contains(each.getPrincipal()))
          .findFirst()
          .ifPresent(quota::mergeFrom);
      Optional.ofNullable(in).ifPresent(quota::setInBytesPerSecond);
      Optional.ofNullable(out).ifPresent(quota::setOutBytesPerSecond);
      Optional.ofNullable(requests).ifPresent(quota::setRequestsPerSecond);
      Optional.ofNullable(connections).ifPresent(quota::setMaxConnections);
      Optional.ofNullable(calls).ifPresent(quota::setMaxCalls);
      Optional.ofNullable(topics).ifPresent(quota::setMaxTopics);
      Optional.ofNullable(partitions).ifPresent(quota::setMaxPartitions);
      return quota.build();
    }
  }

  @Command(
      name = "list",
      description = "List the quotas. Rates, connections and calls count per broker.",
      footer = {"  almadia quotas list", ""})
  static final class ListQuotas implements Runnable {
    @Mixin private AccessCall call;

    @Override
    public void run() {
      List<PrincipalQuota> quotas = call.make(AccessAdmin::quotas);
      call.output()
          .list(
              ListQuotasResponse.newBuilder().addAllQuotas(quotas).build(), quotas, table(quotas));
    }
  }

  @Command(
      name = "delete",
      description = "Remove a principal's quota. The quota of * then applies to it.",
      footer = {"  almadia quotas delete billing", ""})
  static final class Delete implements Runnable {
    @Mixin private AccessCall call;

    @Parameters(
        paramLabel = "PRINCIPAL",
        description = "A principal, or * for each one without a quota of its own")
    private String principal;

    @Override
    public void run() {
      DeleteQuotaResponse done = call.make(access -> access.deleteQuota(principal));
      if (!done.getChanged()) {
        throw new CliException(
            ExitCode.NOT_FOUND, principal + " has no quota; see: almadia quotas list");
      }
      call.printChange(
          done, "deleted the quota of " + principal, done.getUnconfirmedBrokerIdsList());
    }
  }

  private static Table table(List<PrincipalQuota> quotas) {
    Table table =
        new Table(
            "PRINCIPAL",
            "IN/S",
            "OUT/S",
            "REQUESTS/S",
            "CONNECTIONS",
            "CALLS",
            "TOPICS",
            "PARTITIONS");
    for (PrincipalQuota quota : quotas) {
      String unset = quota.getInheritsDefault() ? "default" : "-";
      table.row(
          cell(quota.getPrincipal()),
          size(quota.getInBytesPerSecond(), unset),
          size(quota.getOutBytesPerSecond(), unset),
          count(quota.getRequestsPerSecond(), unset),
          count(quota.getMaxConnections(), unset),
          count(quota.getMaxCalls(), unset),
          count(quota.getMaxTopics(), unset),
          count(quota.getMaxPartitions(), unset));
    }
    return table;
  }

  private static String size(long limit, String unset) {
    return limit == 0 ? unset : Units.exactSize(limit);
  }

  private static String count(long limit, String unset) {
    return limit == 0 ? unset : Units.count(limit);
  }
}
