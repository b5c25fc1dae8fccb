// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.http;

import com.google.gson.JsonPrimitive;
import dev.almadia.broker.core.SafeText;
import dev.almadia.v1.ClusterServiceGrpc;
import dev.almadia.v1.GetServerInfoRequest;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds the handler of a request to Confluent's registry API. Steps of the exchange.
 *
 * <p>The API lies at the root of the port, because several clients drop the path of a URL. Its
 * routes take any content type, so a browser sends their POST without a preflight. {@link
 * OriginPolicy} refuses those of other sites, and no GET changes anything.
 */
final class RegistryRoutes {
  /** A URL with a final slash makes some clients begin their paths with two. */
  private static final Pattern ROOTS =
      Pattern.compile(
          "/+(subjects|schemas|compatibility|config|mode|contexts|associations|exporters|dek-registry|v1/metadata)(/|$)");

  private static final String VERSION = "subjects/SUBJECT/versions/VERSION";

  /** Words in capitals stand for any segment. */
  private static final List<Route> ROUTES =
      List.of(
          get("subjects", RegistryLists::subjects),
          new Route("POST", "subjects/SUBJECT", RegistrySchemas::lookUp),
          new Route("DELETE", "subjects/SUBJECT", RegistrySchemas::delete),
          get("subjects/SUBJECT/metadata", RegistrySchemas::getByMetadata),
          get("subjects/SUBJECT/versions", RegistryLists::versions),
          new Route("POST", "subjects/SUBJECT/versions", RegistrySchemas::register),
          get(VERSION, RegistrySchemas::get),
          new Route("DELETE", VERSION, RegistrySchemas::delete),
          get(VERSION + "/schema", RegistrySchemas::getText),
          get(VERSION + "/referencedby", RegistryLists::referrers),
          get("schemas", RegistryLists::schemas),
          get("schemas/types", request -> request.respond("[\"JSON\",\"PROTOBUF\",\"AVRO\"]")),
          get("schemas/ids/ID", RegistrySchemas::get),
          get("schemas/ids/ID/schema", RegistrySchemas::getText),
          get("schemas/ids/ID/subjects", RegistryLists::subjectsOfId),
          get("schemas/ids/ID/versions", RegistryLists::versionsOfId),
          get("schemas/guids/GUID", RegistrySchemas::get),
          get("schemas/guids/GUID/ids", RegistrySchemas::getIds),
          new Route(
              "POST",
              "compatibility/subjects/SUBJECT/versions",
              RegistrySchemas::checkCompatibility),
          new Route("POST", "compatibility/" + VERSION, RegistrySchemas::checkCompatibility),
          get("config", RegistrySettings::getConfig),
          new Route("PUT", "config", RegistrySettings::putConfig),
          new Route("DELETE", "config", RegistrySettings::deleteConfig),
          get("config/SUBJECT", RegistrySettings::getConfig),
          new Route("PUT", "config/SUBJECT", RegistrySettings::putConfig),
          new Route("DELETE", "config/SUBJECT", RegistrySettings::deleteConfig),
          get("mode", RegistrySettings::getMode),
          new Route("PUT", "mode", RegistrySettings::putMode),
          new Route("DELETE", "mode", RegistrySettings::deleteMode),
          get("mode/SUBJECT", RegistrySettings::getMode),
          new Route("PUT", "mode/SUBJECT", RegistrySettings::putMode),
          new Route("DELETE", "mode/SUBJECT", RegistrySettings::deleteMode),
          get("contexts", request -> request.respond("[\".\"]")),
          // New serializers ask for associations first, and a refusal stops them.
          get("associations/resources/ID", request -> request.respond("[]")),
          get("associations/resources/NAMESPACE/NAME", request -> request.respond("[]")),
          get("associations/subjects/SUBJECT", request -> request.respond("[]")),
          get("v1/metadata/id", RegistryRoutes::describeCluster),
          get("v1/metadata/version", RegistryRoutes::describeVersion));

  private static final Map<String, String> LEFT_OUT =
      Map.of(
          "associations", "associations; it names subjects by topic or record",
          "exporters", "exporters; 'almadia schemas import' copies a registry",
          "dek-registry", "encryption keys");

  private record Route(String method, List<String> path, Consumer<RegistryRequest> handler) {
    Route(String method, String path, Consumer<RegistryRequest> handler) {
      this(method, List.of(path.split("/")), handler);
    }

    /** The named segments; null if the path is another. */
    @Nullable Map<String, String> match(List<String> segments) {
      if (segments.size() != path.size()) {
        return null;
      }
      Map<String, String> named = new HashMap<>();
      for (int i = 0; i < path.size(); i++) {
        if (Character.isUpperCase(path.get(i).charAt(0))) {
          named.put(path.get(i), segments.get(i));
        } else if (!path.get(i).equals(segments.get(i))) {
          return null;
        }
      }
      return named;
    }

    Stream<String> methods() {
      return method.equals("GET") ? Stream.of("GET", "HEAD") : Stream.of(method);
    }
  }

  private RegistryRoutes() {}

  private static Route get(String path, Consumer<RegistryRequest> handler) {
    return new Route("GET", path, handler);
  }

  /** Whether the path belongs to this API, even if no route has it. Any thread. */
  static boolean covers(String path) {
    return ROOTS.matcher(path).lookingAt();
  }

  /**
   * Whether a request is meant for the registry's root, which probes expect to answer "{}". The
   * console keeps its page for all who take HTML, and browsers learn why it is off. Any thread.
   */
  static boolean wantsRoot(Request request, boolean hasConsole) {
    String accept = request.token("accept");
    return request.path().equals("/")
        && !accept.contains("application/xhtml")
        && (!hasConsole || (accept.contains("json") && !accept.contains("text/html")));
  }

  static void serveRoot(Exchange exchange) {
    exchange.requireMethod("GET", "HEAD");
    exchange.respondJson(HttpResponseStatus.OK, "{}");
  }

  static void serve(Exchange exchange, Rpcs rpcs) {
    List<String> segments = segmentsOf(exchange.request().path());
    String method = exchange.request().method();
    for (Route route : ROUTES) {
      Map<String, String> named = route.match(segments);
      if (named != null && route.methods().anyMatch(method::equals)) {
        if ((method.equals("PUT") || method.equals("DELETE")) && !rpcs.mayChangeRegistry()) {
          throw OriginPolicy.readOnlyRegistry();
        }
        route.handler().accept(new RegistryRequest(exchange, rpcs, named));
        return;
      }
    }
    String feature = LEFT_OUT.get(segments.get(0));
    if (feature != null) {
      throw RegistryErrors.leftOut(feature);
    }
    String[] allowed =
        ROUTES.stream()
            .filter(route -> route.match(segments) != null)
            .flatMap(Route::methods)
            .toArray(String[]::new);
    if (allowed.length > 0) {
      exchange.requireMethod(allowed);
    }
    throw HttpFailure.unknownPath(
        exchange.request().path(),
        "a subject's versions are at /subjects/SUBJECT/versions, with %2F for a slash in its name");
  }

  /** A path may begin with /contexts/NAME, and only the default context exists. */
  private static List<String> segmentsOf(String path) {
    List<String> segments = List.of(path.replaceAll("^/+|/$", "").split("/", -1));
    if (segments.size() < 2 || !segments.get(0).equals("contexts")) {
      return segments;
    }
    String context = Request.segment("context", segments.get(1));
    if (!context.equals(".") && !context.equals(":.:")) {
      throw RegistryErrors.refusal(
          42208,
          "This registry has no contexts; remove /contexts/"
              + SafeText.of(context)
              + " from its URL");
    }
    return segments.size() == 2 ? segments : segments.subList(2, segments.size());
  }

  private static void describeVersion(RegistryRequest request) {
    request.call(
        ClusterServiceGrpc.getGetServerInfoMethod(),
        GetServerInfoRequest.getDefaultInstance(),
        server ->
            request.respond(
                "{\"version\":\"" + server.getVersion() + "\",\"commitId\":\"unknown\"}"));
  }

  private static void describeCluster(RegistryRequest request) {
    request.call(
        ClusterServiceGrpc.getGetServerInfoMethod(),
        GetServerInfoRequest.getDefaultInstance(),
        server -> {
          JsonPrimitive id = new JsonPrimitive(server.getClusterId());
          request.respond(
              "{\"scope\":{\"path\":[],\"clusters\":{\"kafka-cluster\":"
                  + id
                  + ",\"schema-registry-cluster\":\"schema-registry\"}},\"id\":"
                  + id
                  + "}");
        });
  }
}
