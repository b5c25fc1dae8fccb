// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.http;

import com.google.gson.JsonNull;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import dev.almadia.broker.core.SafeText;
import dev.almadia.codec.text.SubjectSetting;
import dev.almadia.v1.GetSubjectConfigRequest;
import dev.almadia.v1.GetSubjectConfigResponse;
import dev.almadia.v1.SchemaServiceGrpc;
import dev.almadia.v1.SubjectConfig;
import dev.almadia.v1.SubjectMode;
import dev.almadia.v1.UpdateSubjectConfigRequest;
import dev.almadia.v1.UpdateSubjectConfigResponse;
import java.util.List;
import java.util.function.Consumer;

/** Serves /config and /mode of Confluent's registry API. Steps of the exchange. */
final class RegistrySettings {
  /** Requests and the answer to a PUT name the level so. All other answers use LEVEL. */
  private static final String NEW_LEVEL = "compatibility";

  private static final String LEVEL = "compatibilityLevel";

  private RegistrySettings() {}

  static void getConfig(RegistryRequest request) {
    read(
        request,
        found -> {
          if (!hasConfig(found.getConfig()) && !mayInherit(request)) {
            throw unset(40408, request, "compatibility level");
          }
          SubjectConfig.Builder shown = found.getEffective().toBuilder();
          // Other registries show only the level's default, so tools would see more as a change.
          for (SubjectSetting setting : SubjectSetting.OF_CONFIG) {
            boolean isDefault =
                setting
                    .wordIn(found.getEffective())
                    .equals(setting.wordIn(SubjectSetting.DEFAULTS));
            if (setting != SubjectSetting.COMPATIBILITY
                && !setting.isIn(found.getConfig())
                && (isDefault || !mayInherit(request))) {
              shown.clearField(setting.field());
            }
          }
          request.respond(describe(LEVEL, shown.build()));
        });
  }

  /** As in Confluent's API, null removes a setting. */
  static void putConfig(RegistryRequest request) {
    JsonObject body = request.body();
    RegistryJson.refuseFields(body, "alias", "aliasForDeks", "compatibilityGroup");
    RegistryJson.refuseFields(body, "defaultMetadata", "overrideMetadata");
    RegistryJson.refuseFields(body, "defaultRuleSet", "overrideRuleSet");
    UpdateSubjectConfigRequest.Builder change = changeOf(request);
    if (RegistryJson.has(body, LEVEL) && !RegistryJson.has(body, NEW_LEVEL)) {
      body.add(NEW_LEVEL, body.get(LEVEL));
    }
    for (SubjectSetting setting : SubjectSetting.OF_CONFIG) {
      String name = setting.field().getJsonName();
      String word = RegistryJson.text(body, name, 42203);
      if (body.get(name) instanceof JsonNull) {
        change.getClearMaskBuilder().addPaths(setting.field().getName());
      } else if (body.has(name) && !setting.maybeSet(change.getConfigBuilder(), word)) {
        throw RegistryErrors.refusal(
            42203,
            "The "
                + name
                + " '"
                + SafeText.of(word)
                + "' is invalid; use one of "
                + setting.words());
      }
    }
    if (change.getConfig().getValidateRules()) {
      request.warn(
          List.of("the registry checks the form of rules; only clients check their expressions"));
    }
    update(request, change, changed -> request.respond(describe(NEW_LEVEL, change.getConfig())));
  }

  /** Answers with the settings that were removed. */
  static void deleteConfig(RegistryRequest request) {
    UpdateSubjectConfigRequest.Builder change = changeOf(request);
    SubjectSetting.OF_CONFIG.forEach(
        one -> change.getClearMaskBuilder().addPaths(one.field().getName()));
    update(
        request,
        change,
        changed -> {
          if (!hasConfig(changed.getPrevious()) && !request.subjectOrGlobal().isEmpty()) {
            throw unset(40401, request, "compatibility level");
          }
          SubjectConfig.Builder shown =
              changed.getPrevious().toBuilder().clearCompatibilityPolicy();
          shown.setCompatibility(before(changed).getCompatibility());
          request.respond(describe(LEVEL, shown.build()));
        });
  }

  static void getMode(RegistryRequest request) {
    read(
        request,
        found -> {
          if (found.getConfig().getModeValue() == 0 && !mayInherit(request)) {
            throw unset(40409, request, "mode");
          }
          respondWithMode(request, found.getEffective());
        });
  }

  static void putMode(RegistryRequest request) {
    UpdateSubjectConfigRequest.Builder change = changeOf(request).setForce(request.flag("force"));
    change
        .getConfigBuilder()
        .setMode(RegistryJson.constant(request.body(), "mode", SubjectMode.class, 42204));
    update(request, change, changed -> respondWithMode(request, changed.getConfig()));
  }

  /** Answers with the mode that was removed. */
  static void deleteMode(RegistryRequest request) {
    update(
        request,
        changeOf(request).setClearMode(true).setClearSubjectModes(request.flag("recursive")),
        changed -> {
          if (changed.getPrevious().getModeValue() == 0 && !request.subjectOrGlobal().isEmpty()) {
            throw unset(40401, request, "mode");
          }
          respondWithMode(request, before(changed));
        });
  }

  private static SubjectConfig before(UpdateSubjectConfigResponse changed) {
    return changed.getEffective().toBuilder().mergeFrom(changed.getPrevious()).build();
  }

  private static boolean hasConfig(SubjectConfig config) {
    return SubjectSetting.OF_CONFIG.stream().anyMatch(setting -> setting.isIn(config));
  }

  private static boolean mayInherit(RegistryRequest request) {
    return request.subjectOrGlobal().isEmpty() || request.flag("defaultToGlobal");
  }

  private static HttpFailure unset(int code, RegistryRequest request, String setting) {
    return RegistryErrors.refusal(
        code,
        "Subject '"
            + SafeText.of(request.subjectOrGlobal())
            + "' has no "
            + setting
            + " of its own; the global one applies");
  }

  private static JsonObject describe(String levelField, SubjectConfig config) {
    JsonObject json = new JsonObject();
    for (SubjectSetting setting : SubjectSetting.OF_CONFIG) {
      String name =
          setting == SubjectSetting.COMPATIBILITY ? levelField : setting.field().getJsonName();
      if (setting.isIn(config)) {
        json.add(
            name,
            config.getField(setting.field()) instanceof Boolean isOn
                ? new JsonPrimitive(isOn)
                : new JsonPrimitive(setting.wordIn(config)));
      }
    }
    return json;
  }

  private static void respondWithMode(RegistryRequest request, SubjectConfig config) {
    JsonObject json = new JsonObject();
    json.addProperty("mode", RegistryJson.nameOf(config.getMode()));
    request.respond(json);
  }

  private static void read(RegistryRequest request, Consumer<GetSubjectConfigResponse> next) {
    request.call(
        SchemaServiceGrpc.getGetSubjectConfigMethod(),
        GetSubjectConfigRequest.newBuilder().setSubject(request.subjectOrGlobal()).build(),
        next);
  }

  private static UpdateSubjectConfigRequest.Builder changeOf(RegistryRequest request) {
    return UpdateSubjectConfigRequest.newBuilder()
        .setConfig(SubjectConfig.newBuilder().setSubject(request.subjectOrGlobal()));
  }

  private static void update(
      RegistryRequest request,
      UpdateSubjectConfigRequest.Builder change,
      Consumer<UpdateSubjectConfigResponse> next) {
    request.call(SchemaServiceGrpc.getUpdateSubjectConfigMethod(), change.build(), next);
  }
}
