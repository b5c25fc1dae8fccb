// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.http;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.protobuf.ByteString;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import dev.almadia.broker.server.TestCluster;
import dev.almadia.broker.transport.http.RawHttp.Response;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Confluent's registry API on real brokers. Broker 1 has the settings of the Helm chart, and the
 * routes of broker 2 are read-only. JSON in these tests needs no quotes.
 */
@Tag("integration")
class RegistryRoutesTest {
  private static final String INT = "{schema:'\"int\"'}";
  private static final String LONG = "{schema:'\"long\"'}";
  private static final String STRING = "{schema:'\"string\"'}";

  private static TestCluster cluster;

  @BeforeAll
  static void start(@TempDir Path folder) throws Exception {
    cluster =
        new TestCluster(folder, 2)
            .with(1, "http-api", "read")
            .with(1, "schema-registry", "on")
            .with(2, "schema-registry", "read")
            .startAll();
    cluster.awaitSettled();
    register("known", INT);
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  private static JsonElement json(String lenient) {
    return JsonParser.parseString(lenient);
  }

  private static Response call(int broker, String line, String body, String... headers)
      throws IOException {
    return RawHttp.call(
        cluster.broker(broker).httpPort(),
        line,
        ByteString.copyFromUtf8(body.isEmpty() ? "" : json(body).toString()),
        headers);
  }

  private static JsonElement ask(String line, String body) throws IOException {
    Response response = call(line.startsWith("GET") ? 2 : 1, line, body);
    assertThat(response.status()).as(line + ": " + response.text()).isEqualTo(200);
    assertThat(response.headers()).containsEntry("content-type", RegistryRequest.CONTENT_TYPE);
    return json(response.text());
  }

  private static JsonElement get(String target) throws IOException {
    return ask("GET " + target, "");
  }

  private static JsonElement field(String target, String name) throws IOException {
    return get(target).getAsJsonObject().get(name);
  }

  private static int register(String subject, String body) throws IOException {
    return ask("POST /subjects/" + subject + "/versions", body)
        .getAsJsonObject()
        .get("id")
        .getAsInt();
  }

  static void assertRefused(Response response, int code) {
    assertThat(response.json().keySet())
        .as(response.text())
        .containsExactly("error_code", "message");
    assertThat(response.json().get("error_code").getAsInt()).as(response.text()).isEqualTo(code);
    assertThat(String.valueOf(code)).startsWith(String.valueOf(response.status()));
  }

  @Test
  void aSchemaIsFoundByIdGuidVersionAndContent() throws Exception {
    String schema = "{schema:'{\"type\":\"fixed\",\"name\":\"Found\",\"size\":1}'}";
    JsonObject registered = ask("POST /subjects/found/versions", schema).getAsJsonObject();
    int id = registered.get("id").getAsInt();
    String guid = registered.get("guid").getAsString();
    register("found-too", schema);

    assertThat(registered.keySet())
        .containsExactly(
            "subject", "version", "id", "guid", "schemaType", "schema", "ts", "deleted");
    for (String version : List.of("1", "latest", "-1")) {
      assertThat(get("/subjects/found/versions/" + version)).isEqualTo(registered);
    }
    assertThat(ask("POST /subjects/found", schema)).isEqualTo(registered);
    assertThat(get("/schemas/guids/" + guid)).isEqualTo(get("/schemas/ids/" + id + "?subject=x"));
    assertThat(get("/schemas/guids/" + guid + "/ids"))
        .isEqualTo(json("[{context:.,id:" + id + "}]"));
    assertThat(field("/schemas/ids/" + id + "?fetchMaxId=true", "maxId").getAsInt()).isEqualTo(id);
    assertThat(get("/schemas/ids/" + id + "/schema"))
        .isEqualTo(get("/subjects/found/versions/1/schema"))
        .isEqualTo(json(registered.get("schema").getAsString()));
    assertThat(get("/schemas/ids/" + id + "/subjects")).isEqualTo(json("[found,found-too]"));
    assertThat(get("/schemas/ids/" + id + "/versions?offset=1"))
        .isEqualTo(json("[{subject:found-too,version:1}]"));
  }

  @Test
  void takesWhatRealClientsSend() throws Exception {
    Response response =
        call(
            1,
            "POST //subjects/known/versions/?normalize=False&later=1",
            "{schema:'\"int\"',id:-1,version:0,ruleSet:null,references:null,schemaType:null,later:1}",
            "accept: text/html, text/event-stream",
            "content-type: application/octet-stream");

    assertThat(response.json().get("version").getAsInt()).isEqualTo(1);
    assertThat(get("/contexts/:.:/subjects/:.:known/versions")).isEqualTo(json("[1]"));
    assertThat(get("/associations/resources/-/orders?resourceType=topic")).isEqualTo(json("[]"));
    assertThat(get("/contexts")).isEqualTo(json("[.]"));
    assertThat(get("/schemas/types")).isEqualTo(json("[JSON,PROTOBUF,AVRO]"));
    assertThat(field("/v1/metadata/version", "version").getAsString()).isNotEmpty();
    assertThat(field("/v1/metadata/id", "id").getAsString()).isNotEmpty();
  }

  @Test
  void aSubjectMayHaveSlashesPlusSignsAndAnyLetters() throws Exception {
    register("odd%2Fa+b%20%C3%B1.proto", INT);

    assertThat(get("/subjects?subjectPrefix=:*:odd")).isEqualTo(json("['odd/a+b ñ.proto']"));
    assertThat(get("/subjects/odd%2Fa%2Bb%20ñ.proto/versions")).isEqualTo(json("[1]"));
  }

  @Test
  void listsSelectDeletedVersionsAndPages() throws Exception {
    register("list-a", INT);
    register("list-a", LONG);
    register("list-b", INT);
    assertThat(ask("DELETE /subjects/list-a/versions/latest?permanent=", "")).isEqualTo(json("2"));
    assertThat(ask("DELETE /subjects/list-b", "")).isEqualTo(json("[1]"));

    String subjects = "/subjects?subjectPrefix=:.:list-";
    assertThat(get(subjects + "&limit=-1")).isEqualTo(json("[list-a]"));
    assertThat(get(subjects + "&deleted=True")).isEqualTo(json("[list-a,list-b]"));
    assertThat(get(subjects + "&deleted=true&offset=1&limit=1")).isEqualTo(json("[list-b]"));
    assertThat(get(subjects + "&deletedOnly=true")).isEqualTo(json("[list-b]"));
    assertThat(get(subjects + "&limit=0")).isEqualTo(json("[]"));
    assertThat(get("/subjects/list-a/versions?deleted=true&deletedAsNegative=true"))
        .isEqualTo(json("[1,-2]"));
    assertThat(field("/subjects/list-a/versions/2?deleted=true", "deleted"))
        .isEqualTo(json("true"));
    assertThat(get("/schemas?subjectPrefix=list-&deleted=true").getAsJsonArray()).hasSize(3);
    assertThat(get("/schemas?subjectPrefix=list-&latestOnly=true").getAsJsonArray())
        .containsExactly(get("/subjects/list-a/versions/1"));
    assertThat(ask("DELETE /subjects/list-b?permanent=true", "")).isEqualTo(json("[1]"));
  }

  @Test
  void protobufComesAsADescriptorOnEveryRouteWithASchema() throws Exception {
    register("money.proto", "{schemaType:PROTOBUF,schema:'syntax=\"proto3\"; message Money {}'}");
    String schema =
        "{schemaType:PROTOBUF,references:[{name:money.proto,subject:':.:money.proto',version:1}],"
            + "schema:'syntax=\"proto3\"; import \"money.proto\"; message Bill { Money sum = 1; }'}";
    int id = register("bill", schema);
    register("bill-too", schema);
    String format = "?format=serialized";

    for (JsonElement found :
        List.of(
            ask("POST /subjects/bill/versions" + format, schema),
            ask("POST /subjects/bill" + format, schema),
            get("/subjects/bill/versions/1" + format),
            get("/schemas/ids/" + id + format),
            get("/schemas" + format + "&subjectPrefix=bill").getAsJsonArray().get(0))) {
      byte[] file = Base64.getDecoder().decode(found.getAsJsonObject().get("schema").getAsString());
      assertThat(FileDescriptorProto.parseFrom(file).getMessageType(0).getName()).isEqualTo("Bill");
    }
    assertThat(get("/subjects/money.proto/versions/1/referencedby"))
        .isEqualTo(json("[" + id + "]"));
  }

  @Test
  void avroComesResolvedOnEveryRouteWithOneSchema() throws Exception {
    register("coin", "{schema:'{\"type\":\"fixed\",\"name\":\"Coin\",\"size\":1}'}");
    String schema = "{schema:'[\"Coin\"]',references:[{name:Coin,subject:coin,version:1}]}";
    int id = register("purse", schema);
    assertThat(
            List.of(
                ask("POST /subjects/purse/versions?format=resolved", schema),
                ask("POST /subjects/purse?format=resolved", schema),
                get("/subjects/purse/versions/1/schema?format=resolved"),
                get("/schemas/ids/" + id + "?format=resolved")))
        .allMatch(found -> found.toString().contains("fixed"));
    assertThat(get("/schemas/ids/" + id + "/schema")).isEqualTo(json("[Coin]"));
  }

  @Test
  void theVersionMinusOneRollsBack() throws Exception {
    register("back", STRING);
    register("back", "{schema:'\"bytes\"'}");
    register("back", "{schema:'\"string\"',version:-1}");
    assertThat(get("/subjects/back/versions/3/schema")).isEqualTo(json("string"));
  }

  @Test
  void propagatingTagsIsRefusedOnlyIfANewVersionWouldLoseSome() throws Exception {
    String body = "{propagateSchemaTags:true,schema:'%s'}";
    int id = register("pii", body.formatted("\"int\""));
    register("pii", body.formatted("{\"type\":\"int\",\"confluent:tags\":[\"PII\"]}"));
    assertThat(register("pii", body.formatted("\"int\""))).isEqualTo(id);
    assertRefused(call(1, "POST /subjects/pii/versions", body.formatted("\"long\"")), 42205);
  }

  @Test
  void metadataAloneMakesANewVersionOfTheLatestSchema() throws Exception {
    register("tagged", "{schema:'\"int\"',metadata:{properties:{major:'1'}}}");
    register("tagged", "{metadata:{properties:{major:'2'}}}");

    assertThat(field("/subjects/tagged/versions/2", "schema").getAsString()).isEqualTo("\"int\"");
    assertThat(field("/subjects/tagged/metadata?key=major&value=1", "version"))
        .isEqualTo(json("1"));
    assertThat(field("/subjects/tagged/metadata", "metadata"))
        .isEqualTo(json("{properties:{major:'2'}}"));
  }

  @Test
  void aCompatibilityCheckNamesConflictsIfItIsVerbose() throws Exception {
    String check = "POST /compatibility/subjects/";

    assertThat(ask(check + "known/versions/1", STRING)).isEqualTo(json("{is_compatible:false}"));
    assertThat(
            ask(check + "known/versions?verbose=true", STRING)
                .getAsJsonObject()
                .getAsJsonArray("messages"))
        .isNotEmpty();
    assertThat(ask(check + "missing/versions/latest?verbose=true", STRING))
        .isEqualTo(json("{is_compatible:true,messages:[]}"));
  }

  @Test
  void aSubjectHasItsOwnSettingsUntilTheyAreDeleted() throws Exception {
    assertThat(get("/config/own?defaultToGlobal=true"))
        .isEqualTo(get("/config"))
        .isEqualTo(json("{compatibilityLevel:BACKWARD}"));
    assertThat(get("/mode/own?defaultToGlobal=true")).isEqualTo(json("{mode:READWRITE}"));

    assertThat(
            ask("PUT /config/own", "{compatibility:full,compatibilityPolicy:LENIENT,alias:null}"))
        .isEqualTo(json("{compatibility:FULL,compatibilityPolicy:LENIENT}"));
    assertThat(get("/config/own"))
        .isEqualTo(json("{compatibilityLevel:FULL,compatibilityPolicy:LENIENT}"));
    assertThat(ask("DELETE /config/own", "")).isEqualTo(json("{compatibilityLevel:FULL}"));
    register("own", INT);
    assertRefused(call(1, "PUT /mode/own", "{mode:IMPORT}"), 42205);
    assertThat(ask("PUT /mode/own?force=true", "{mode:IMPORT}"))
        .isEqualTo(get("/mode/own"))
        .isEqualTo(ask("DELETE /mode/own", ""))
        .isEqualTo(json("{mode:IMPORT}"));
    assertRefused(call(1, "GET /config/own", ""), 40408);
    assertRefused(call(1, "GET /mode/own", ""), 40409);
  }

  @Test
  void aSwitchStaysUntilItIsNullOrDeleted() throws Exception {
    String all = "normalize:true,validateFields:false,validateNewSchemas:false,validateRules:true}";
    assertThat(ask("PUT /config/switches", "{" + all)).isEqualTo(json("{" + all));
    assertThat(get("/config/switches")).isEqualTo(json("{compatibilityLevel:BACKWARD," + all));

    ask("PUT /config/switches", "{normalize:null,validateFields:null,validateRules:null}");
    assertThat(get("/config/switches?defaultToGlobal=true"))
        .isEqualTo(ask("DELETE /config/switches", ""))
        .isEqualTo(json("{compatibilityLevel:BACKWARD,validateNewSchemas:false}"));
    assertRefused(call(1, "GET /config/switches", ""), 40408);
    assertRefused(call(1, "PUT /config/switches", "{normalize:maybe}"), 42203);
  }

  @Test
  void theGlobalModeCanOverrideAndRemoveThoseOfSubjects() throws Exception {
    ask("PUT /mode/open", "{mode:READWRITE}");
    ask("PUT /mode", "{mode:READONLY_OVERRIDE}");
    Response overridden = call(1, "POST /subjects/open/versions", INT);
    ask("DELETE /mode?recursive=true", "");

    assertRefused(overridden, 42205);
    assertRefused(call(1, "GET /mode/open", ""), 40409);
  }

  @Test
  void aRegistrationAndItsCheckPassTheirWarningsOn() throws Exception {
    String millis = "{schema:'{\"type\":\"long\",\"logicalType\":\"timestamp-millis\"}'}";
    String path = "/subjects/timed/versions";
    ask("PUT /config/timed", "{compatibilityPolicy:LENIENT}");
    assertThat(call(1, "POST " + path, millis).headers()).doesNotContainKey("warning");
    for (String route : List.of("POST /compatibility", "POST ")) {
      Response answer = call(1, route + path, millis.replace("millis", "micros"));
      assertThat(answer.status()).isEqualTo(200);
      assertThat(answer.headers().get("warning")).startsWith("299 - \"when the new schema reads");
    }
  }

  @Test
  void aPermanentDeleteSaysHowToGetTheIdBack() throws Exception {
    int id = register("undone", "{schema:'\"float\"'}");
    assertThat(call(1, "DELETE /subjects/undone", "").headers()).doesNotContainKey("warning");
    Response deleted = call(1, "DELETE /subjects/undone?permanent=true", "");
    assertThat(deleted.text()).isEqualTo("[1]");
    assertThat(deleted.headers().get("warning")).contains("schema id " + id, "IMPORT");

    ask("PUT /mode/undone", "{mode:IMPORT}");
    assertThat(register("undone", "{schema:'\"float\"',id:" + id + "}")).isEqualTo(id);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          GET /subjects/missing/versions           |                                  | 40401
          DELETE /config/known                     |                                  | 40401
          DELETE /mode/known                       |                                  | 40401
          GET /subjects/known/versions/9           |                                  | 40402
          GET /schemas/ids/0/versions              |                                  | 40403
          GET /schemas/ids/99999999999             |                                  | 40403
          GET /schemas/guids/x                     |                                  | 40403
          DELETE /subjects/known?permanent=true    |                                  | 40405
          POST /subjects/known/versions            | {schema:'"string"'}              | 40901
          POST /subjects/new/versions              |                                  | 42201
          POST /subjects/new/versions              | {schema:{type:int}}              | 42201
          POST /subjects/new/versions              | {schema:'"int"',schemaType:XML}  | 42201
          POST /subjects/new/versions              | {schema:'"int"',references:[1]}  | 42201
          POST /subjects/new/versions              | {schema:'"int"',id:1.5}          | 42201
          DELETE /subjects/known/versions/0        |                                  | 42202
          DELETE /subjects/known/versions//        |                                  | 42202
          GET /subjects/known/versions/first       |                                  | 42202
          PUT /config/known                        | {compatibility:UNSPECIFIED}      | 42203
          PUT /mode/known                          | {mode:FORWARD}                   | 42204
          POST /subjects/new/versions              | {schema:'"int"',id:77}           | 42205
          PUT /config/known                        | {alias:other}                    | 42205
          PUT /config                              | {compatibilityGroup:major}       | 42205
          PUT /config                              | {defaultRuleSet:{domainRules:[]}} | 42205
          POST /associations                       | {}                               | 42205
          GET /exporters                           |                                  | 42205
          GET /dek-registry/v1/keks                |                                  | 42205
          GET /subjects/:.:/versions               |                                  | 42208
          GET /subjects/:.test:known/versions      |                                  | 42208
          GET /subjects?subjectPrefix=:.test:      |                                  | 42208
          GET /schemas/ids/1?subject=:.test:known  |                                  | 42208
          GET /contexts/.test/subjects             |                                  | 42208
          POST /subjects/new/versions              | [1]                              | 400
          GET /subjects/%FF/versions               |                                  | 400
          GET /subjects?limit=many                 |                                  | 400
          GET /subjects/a/b/versions               |                                  | 404
          PUT /subjects/known/versions             |                                  | 405
          """)
  void eachMistakeHasItsCode(String line, String body, int code) throws Exception {
    assertRefused(call(1, line, body == null ? "" : body), code);
  }

  @Test
  void readOnlyRoutesStillServeASerializerWhoseSchemaIsKnown() throws Exception {
    for (String path : List.of("/subjects/known/versions", "/subjects/known")) {
      assertThat(call(2, "POST " + path, INT).json().get("version")).isEqualTo(json("1"));
    }
    assertThat(call(2, "POST /compatibility/subjects/known/versions", LONG).status())
        .isEqualTo(200);

    for (String line :
        List.of("POST /subjects/known/versions", "DELETE /subjects/known", "PUT /config")) {
      assertRefused(call(2, line, LONG), 40301);
    }
    assertThat(get("/subjects/known/versions")).isEqualTo(json("[1]"));
  }

  @Test
  void aReadOnlyConsoleStaysSoBesideOpenRoutes() throws Exception {
    String service = "POST /almadia.v1.SchemaService/";

    assertThat(call(1, service + "GetSchema", "{subject:known}", RawHttp.JSON).status())
        .isEqualTo(200);
    assertThat(call(1, service + "DeleteSchema", "{subject:known}", RawHttp.JSON).text())
        .contains("HTTP_ACCESS_DENIED", "http-api");
  }
}
