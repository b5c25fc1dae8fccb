// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.schemas;

import dev.almadia.cli.common.Errors;
import dev.almadia.cli.text.Table;
import dev.almadia.cli.text.Units;
import dev.almadia.codec.text.ShellWords;
import dev.almadia.codec.text.SubjectSetting;
import dev.almadia.v1.Schema;
import dev.almadia.v1.SchemaVersion;
import dev.almadia.v1.SubjectConfig;
import java.util.List;
import java.util.stream.Collectors;

/** Formats schemas and their settings for people. */
final class SchemaView {
  private SchemaView() {}

  static Table versions(List<SchemaVersion> versions) {
    Table table =
        new Table("SUBJECT", "VERSION", "ID", "TYPE", "STATE", "REGISTERED", "REFERENCES");
    for (SchemaVersion one : versions) {
      Schema schema = one.getSchema();
      long timeMs = one.getCreateTimeMs();
      table.row(
          Errors.oneLine(one.getSubject()),
          one.getVersion(),
          schema.getId() == 0 ? "-" : schema.getId(),
          Words.of(schema.getType()),
          one.getDeleted() ? "deleted" : "live",
          timeMs == 0 ? "-" : Units.instant(timeMs - timeMs % 1_000),
          schema.getReferencesCount() == 0
              ? "-"
              : schema.getReferencesList().stream()
                  .map(target -> Errors.oneLine(target.getSubject()) + ":" + target.getVersion())
                  .collect(Collectors.joining(" ")));
    }
    return table.withOptional("REGISTERED", "REFERENCES");
  }

  /** Each setting that applies, and whether it was set here. */
  static Table settings(SubjectConfig own, SubjectConfig effective) {
    boolean isGlobal = effective.getSubject().isEmpty();
    String set = isGlobal ? "global" : "subject";
    String unset = isGlobal ? "default" : "global";
    Table table = new Table("SETTING", "VALUE", "SOURCE");
    for (SubjectSetting setting : SubjectSetting.values()) {
      String word = setting.wordIn(effective);
      if (setting.isIn(effective)) {
        table.row(setting.toString(), word, word.equals(setting.wordIn(own)) ? set : unset);
      }
    }
    return table;
  }

  /**
   * The text as a file has it. A terminal gets plain line feeds, since it would show CR escaped.
   */
  static String text(Schema schema, boolean isForTerminal) {
    String text = schema.getText().endsWith("\n") ? schema.getText() : schema.getText() + "\n";
    return isForTerminal ? text.replace("\r\n", "\n") : text;
  }

  static String summary(SchemaVersion version) {
    String schema = Words.of(version.getSchema().getType()) + ", id " + version.getSchema().getId();
    return version.getSubject().isEmpty()
        ? schema
        : name(version) + (version.getDeleted() ? " (deleted), " : ", ") + schema;
  }

  static String name(SchemaVersion version) {
    return quoted(version.getSubject()) + " version " + version.getVersion();
  }

  static String quoted(String name) {
    return "'" + Errors.oneLine(name) + "'";
  }

  /** The options with which {@code schemas register} takes the schema again. */
  static String referenceOptions(Schema schema) {
    return schema.getReferencesList().stream()
        .map(one -> one.getName() + "=" + one.getSubject() + ":" + one.getVersion())
        .map(text -> "--reference " + ShellWords.quote(Errors.oneLine(text)))
        .collect(Collectors.joining(" "));
  }
}
