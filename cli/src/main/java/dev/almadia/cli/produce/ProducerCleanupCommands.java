// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.produce;

import dev.almadia.cli.common.AdminCommand;
import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.common.ProducerPruning;
import dev.almadia.cli.common.ProducerRemoval;
import dev.almadia.cli.text.Units;
import dev.almadia.client.Admin;
import dev.almadia.v1.DeleteProducersResponse;
import dev.almadia.v1.ListProducersResponse;
import dev.almadia.v1.ProducerInfo;
import dev.almadia.v1.ProducerPosition;
import dev.almadia.v1.ProducerToDelete;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The commands that remove a topic's named producers. Names never expire by themselves. */
final class ProducerCleanupCommands {
  private static final String EFFECT = "A later run with such a name stores its input again.";

  private ProducerCleanupCommands() {}

  @Command(
      name = "delete",
      description = {
        "Delete named producers of a topic. Their records stay.",
        "A deleted name is new afterwards, so --resume starts over. A running instance is refused."
      },
      footer = {
        "  almadia producers delete orders import-0412 --dry-run",
        "  almadia producers delete orders import-0412 import-0413 --yes",
        ""
      })
  static final class Delete extends AdminCommand {
    @Mixin private ProducerRemoval removal;

    @Parameters(index = "0", paramLabel = "TOPIC", description = "Name of the topic")
    private String topic;

    @Parameters(
        index = "1..*",
        arity = "1..*",
        paramLabel = "PRODUCER",
        description = "Names of the producers")
    private List<String> names;

    @Override
    protected int run(Admin admin) {
      List<ProducerInfo> known =
          names.stream()
              .distinct()
              .map(name -> infoOf(name, admin.getProducer(topic, name).getPositionsList()))
              .filter(one -> one.getPartitionCount() > 0)
              .toList();
      output().list(listOf(known), known, ProducersCommand.table(known));
      List<String> knownNames = known.stream().map(ProducerInfo::getProducerId).toList();
      ProducerRemoval.reportUnknown(console, names, knownNames);
      if (removal.confirm(console, known.size(), "delete", EFFECT)) {
        DeleteProducersResponse done =
            admin.deleteProducers(
                topic,
                knownNames.stream()
                    .map(name -> ProducerToDelete.newBuilder().setProducerId(name).build())
                    .toList());
        requireWhole(topic, done);
        ProducerRemoval.reportDeleted(console, done.getDeletedIdsList(), done.getKeptIdsList());
      }
      return ExitCode.OK;
    }

    private static ProducerInfo infoOf(String name, List<ProducerPosition> positions) {
      ProducerInfo.Builder info = ProducerInfo.newBuilder().setProducerId(name);
      for (ProducerPosition one : positions) {
        info.setProducerEpoch(Math.max(info.getProducerEpoch(), one.getProducerEpoch()))
            .setLastAppendTimeMs(Math.max(info.getLastAppendTimeMs(), one.getLastAppendTimeMs()));
      }
      return info.setPartitionCount(positions.size()).build();
    }
  }

  @Command(
      name = "prune",
      description = {
        "Delete a topic's idle named producers: those whose last record is older than a time.",
        "A producer that is opened or writes while the command runs is kept."
      },
      footer = {
        "  almadia producers prune orders --idle-for 30d --dry-run",
        "  almadia producers prune orders --idle-for 7d --filter import- --yes",
        ""
      })
  static final class Prune extends AdminCommand {
    @Mixin private ProducerPruning pruning;
    @Mixin private ProducerRemoval removal;

    @Parameters(paramLabel = "TOPIC", description = "Name of the topic")
    private String topic;

    @Option(
        names = "--never-written",
        description =
            "Also delete producers without a record. Their age is unknown, so they may have just started")
    private boolean neverWritten;

    @Override
    protected int run(Admin admin) {
      long nowMs = System.currentTimeMillis();
      List<ProducerInfo> chosen =
          admin.listProducers(topic).stream()
              .filter(one -> !one.getProducerId().startsWith("~"))
              .filter(one -> pruning.chooses(one.getProducerId(), one.getLastAppendTimeMs(), nowMs))
              .toList();
      List<ProducerInfo> idle =
          chosen.stream().filter(one -> neverWritten || one.getLastAppendTimeMs() > 0).toList();
      output().list(listOf(idle), idle, ProducersCommand.table(idle));
      if (idle.size() < chosen.size()) {
        console.say(
            "left out "
                + Units.count(chosen.size() - idle.size(), "producer")
                + " without a record; see --never-written");
      }
      if (removal.confirm(console, idle.size(), "prune", EFFECT)) {
        DeleteProducersResponse done =
            admin.deleteProducers(topic, idle.stream().map(Prune::ifUnchanged).toList());
        ProducerRemoval.reportPruned(console, done.getDeletedIdsList(), done.getKeptIdsList());
        requireWhole(topic, done);
      }
      return ExitCode.OK;
    }

    private static ProducerToDelete ifUnchanged(ProducerInfo listed) {
      return ProducerToDelete.newBuilder()
          .setProducerId(listed.getProducerId())
          .setMaxEpoch(listed.getProducerEpoch())
          .setMaxTimeMs(listed.getLastAppendTimeMs())
          .build();
    }
  }

  private static ListProducersResponse listOf(List<ProducerInfo> producers) {
    return ListProducersResponse.newBuilder().addAllProducers(producers).build();
  }

  private static void requireWhole(String topic, DeleteProducersResponse done) {
    if (done.getPartlyDeletedIdsCount() > 0) {
      throw new CliException(
          ExitCode.FAILED,
          "deleted in only some partitions, because they became active: "
              + ProducerRemoval.shown(done.getPartlyDeletedIdsList())
              + "; stop them, then run 'almadia producers delete "
              + topic
              + "' with their names");
    }
  }
}
