// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.schemas;

import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.DryRunOption;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.text.Table;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.SchemaClient;
import dev.almadia.codec.text.SubjectSetting;
import dev.almadia.v1.SubjectConfig;
import dev.almadia.v1.UpdateSubjectConfigRequest;
import dev.almadia.v1.UpdateSubjectConfigResponse;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code schemas alter}. */
@Command(
    name = "alter",
    description = {
      "Change the settings of a subject, or the global ones.",
      "A subject uses the global value where it has none. It need not have a version yet."
    },
    footer = {
      "  almadia schemas alter orders-value --compatibility FULL_TRANSITIVE",
      "  almadia schemas alter orders-value --reset compatibility",
      "  almadia schemas alter --global --mode READONLY",
      ""
    })
final class AlterCommand extends RegistryCommand {
  @Mixin private DryRunOption dry;

  @Parameters(
      arity = "0..1",
      paramLabel = "SUBJECT",
      converter = SubjectConverter.class,
      description = "Name of the subject")
  private String subject = "";

  @Option(names = "--global", description = "Change the global settings")
  private boolean isGlobal;

  @Option(
      names = "--compatibility",
      paramLabel = "LEVEL",
      completionCandidates = Words.Levels.class,
      description = "Which new versions are accepted: ${COMPLETION-CANDIDATES}")
  private @Nullable String level;

  @Option(
      names = "--policy",
      paramLabel = "POLICY",
      completionCandidates = Words.Policies.class,
      description =
          "STRICT, or LENIENT, which lets an open JSON object gain and lose optional properties, and Avro change a scale or a unit")
  private @Nullable String policy;

  @Option(
      names = "--mode",
      paramLabel = "MODE",
      completionCandidates = Words.Modes.class,
      description =
          "READWRITE; READONLY; IMPORT, in which registrations bring their own ids; or READONLY_OVERRIDE, which with --global also overrides the modes of subjects")
  private @Nullable String mode;

  @Option(
      names = "--normalize",
      paramLabel = "true|false",
      description = "Find schemas as with Confluent's normalize")
  private @Nullable String normalize;

  @Option(
      names = "--validate-fields",
      paramLabel = "true|false",
      description = "Refuse the field names that the metadata lists in confluent:reserved")
  private @Nullable String validateFields;

  @Option(
      names = "--validate-new-schemas",
      paramLabel = "true|false",
      description = "With false, accept as a new version what an import accepts")
  private @Nullable String validateNewSchemas;

  @Option(
      names = "--validate-rules",
      paramLabel = "true|false",
      description = "Confluent's validateRules. The form of rules is always checked")
  private @Nullable String validateRules;

  @Option(
      names = "--reset",
      split = ",",
      paramLabel = "SETTING",
      description = "Return to the global value or the default: ${COMPLETION-CANDIDATES}")
  private List<SubjectSetting> resets = new ArrayList<>();

  @Option(names = "--force", description = "Allow the mode IMPORT although there are versions")
  private boolean force;

  @Override
  public Integer call() {
    SubjectConfig wanted = wanted();
    try (AlmadiaClient client = connect()) {
      SchemaClient schemas = client.schemas();
      SubjectConfig own = schemas.config(subject).getConfig();
      UpdateSubjectConfigRequest request = request(wanted);
      if (dry.dryRun) {
        output().one(request, plan(own, wanted));
        console.say("dry run: nothing was changed");
      } else {
        UpdateSubjectConfigResponse answer = schemas.updateConfig(request);
        output().one(answer, SchemaView.settings(answer.getConfig(), answer.getEffective()));
        console.say(answer.getConfig().equals(own) ? "nothing to change" : "changed");
      }
      if (!isGlobal) {
        SchemaHints hints = new SchemaHints(client, console);
        hints.warnIfEmpty(subject);
        hints.warnIfTopic(subject);
      }
      return ExitCode.OK;
    }
  }

  private SubjectConfig wanted() {
    if (isGlobal != subject.isEmpty()) {
      throw CliException.usage("give either a SUBJECT or --global");
    }
    SubjectConfig.Builder config = SubjectConfig.newBuilder();
    set(config, SubjectSetting.COMPATIBILITY, level);
    set(config, SubjectSetting.POLICY, policy);
    set(config, SubjectSetting.MODE, mode);
    set(config, SubjectSetting.NORMALIZE, normalize);
    set(config, SubjectSetting.VALIDATE_FIELDS, validateFields);
    set(config, SubjectSetting.VALIDATE_NEW_SCHEMAS, validateNewSchemas);
    set(config, SubjectSetting.VALIDATE_RULES, validateRules);
    if (config.getAllFields().isEmpty() && resets.isEmpty()) {
      throw CliException.usage("nothing to change; give a setting such as --mode, or --reset");
    }
    return config.setSubject(subject).build();
  }

  private void set(SubjectConfig.Builder config, SubjectSetting setting, @Nullable String typed) {
    if (typed != null && resets.contains(setting)) {
      throw CliException.usage("--" + setting + " and --reset " + setting + " exclude each other");
    }
    if (typed != null && !setting.maybeSet(config, typed)) {
      throw CliException.usage(
          "--" + setting + ": '" + typed + "' is not one of " + setting.words());
    }
  }

  private UpdateSubjectConfigRequest request(SubjectConfig wanted) {
    UpdateSubjectConfigRequest.Builder request = UpdateSubjectConfigRequest.newBuilder();
    resets.forEach(setting -> request.getClearMaskBuilder().addPaths(setting.field().getName()));
    return request.setConfig(wanted).setForce(force).build();
  }

  private Table plan(SubjectConfig own, SubjectConfig wanted) {
    Table table = new Table("SETTING", "NOW", "AFTERWARDS");
    for (SubjectSetting setting : SubjectSetting.values()) {
      boolean changes = setting.isIn(wanted) || resets.contains(setting);
      table.row(setting.toString(), setting.wordIn(own), setting.wordIn(changes ? wanted : own));
    }
    return table;
  }
}
