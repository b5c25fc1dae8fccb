// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.schemas;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.text.Units;
import dev.almadia.codec.text.ShellWords;
import dev.almadia.v1.SchemaVersion;
import dev.almadia.v1.SubjectConfig;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Reads all of another registry. One run, which uses threads of its own.
 *
 * <p>The lists of subjects and of each subject's versions say what exists and what is deleted. The
 * route /schemas only saves a request for each version: Redpanda may lack it, and Karapace has
 * inverted its parameter {@code deleted}.
 */
final class SourceRegistry {
  private static final int THREADS = 16;
  private static final int ITEMS_MAX = 1_000_000;

  /** Twice what a broker holds by default. The same text counts once. */
  private static final long TEXT_CHARS_MAX = 256 << 20;

  private static final int SCHEMAS_IN_PAGE = 1_000;

  /** A shorter list is taken to be whole, which saves a request for most subjects. */
  private static final int PAGE_ITEMS_MIN = 10;

  /** Apicurio cuts its list of subjects there by default, without saying so. */
  private static final int APICURIO_SUBJECTS = 1_000;

  private final SourceHttp http;
  private final List<String> excluded;
  private final boolean skipsUnknownSettings;
  private final ImportFindings findings;
  private final Map<VersionKey, SchemaVersion> fetched = new HashMap<>();
  private final Map<String, String> texts = new HashMap<>();
  private final AtomicLong versionsRead = new AtomicLong();
  private final AtomicLong versionsListed = new AtomicLong();
  private long textChars;
  private int maxId;

  /**
   * What is to be copied.
   *
   * @param versions by subject and version
   * @param maxId the highest id that the source has given
   * @param leftOut number of excluded subjects
   */
  record Content(
      List<SchemaVersion> versions, List<SubjectConfig> configs, int maxId, int leftOut) {}

  private record Listed(VersionKey key, boolean isDeleted) {}

  private interface Request<A, R> {
    R send(A argument) throws InterruptedException;
  }

  /** An excluded name may end in a star. */
  SourceRegistry(
      SourceHttp http,
      List<String> excluded,
      boolean skipsUnknownSettings,
      ImportFindings findings) {
    this.http = http;
    this.excluded = excluded;
    this.skipsUnknownSettings = skipsUnknownSettings;
    this.findings = findings;
  }

  long versionsRead() {
    return versionsRead.get();
  }

  /** Calls {@code tick} now and then, on the caller's thread. */
  Content read(Runnable tick) throws InterruptedException {
    Set<String> live = subjects("/subjects");
    Set<String> all = new TreeSet<>(live);
    all.addAll(subjects("/subjects?deleted=true"));
    addContexts(all);
    for (String pattern : excluded) {
      if (all.stream().noneMatch(name -> matches(pattern, name))) {
        findings.warn("--exclude " + SchemaView.quoted(pattern) + " matches no subject");
      }
    }
    List<String> leftOut = all.stream().filter(this::isExcluded).toList();
    List<String> wanted = withoutContexts(all.stream().filter(name -> !isExcluded(name)).toList());
    prefetch(tick);
    List<Listed> listed = flat(each(wanted, name -> versionsOf(name, live.contains(name)), tick));
    List<SchemaVersion> versions = flat(each(listed, this::version, tick));
    List<SubjectConfig> configs = new ArrayList<>(config(""));
    configs.addAll(flat(each(wanted, this::config, tick)));
    if (!askForMaxId()) {
      var _ =
          each(
              leftOut.stream().filter(name -> contextOf(name) == null).toList(),
              this::noteIds,
              tick);
    }
    return new Content(versions, configs, maxId(), leftOut.size());
  }

  private boolean isExcluded(String name) {
    return excluded.stream().anyMatch(pattern -> matches(pattern, name));
  }

  private static boolean matches(String pattern, String name) {
    return pattern.endsWith("*")
        ? name.startsWith(pattern.substring(0, pattern.length() - 1))
        : name.equals(pattern);
  }

  private Set<String> subjects(String path) throws InterruptedException {
    Set<String> names = new TreeSet<>();
    SourceHttp.Answer last = readPages(path, item -> names.add(SourceJson.subject(item)));
    if (!last.isOk()) {
      throw http.refusal(last);
    }
    if (last.json() instanceof JsonArray page && page.size() == APICURIO_SUBJECTS) {
      findings.warn(
          "the source lists exactly 1,000 subjects; if it is Apicurio, raise apicurio.ccompat.max-subjects and repeat the import");
    }
    return names;
  }

  /**
   * Reads a list page by page. A server sets the size of its pages, or ignores the offset and
   * repeats the list.
   *
   * @param add takes an item, and returns whether it is new
   * @return the last answer, which may be a refusal
   */
  private SourceHttp.Answer readPages(String path, Predicate<JsonElement> add)
      throws InterruptedException {
    String next = path;
    for (int offset = 0; ; next = path + (path.contains("?") ? "&" : "?") + "offset=" + offset) {
      SourceHttp.Answer answer = http.get(next);
      if (!answer.isOk()) {
        return answer;
      }
      SourceHttp.Answer malformed = new SourceHttp.Answer(next, answer.status(), null, false);
      if (!(answer.json() instanceof JsonArray page)) {
        return malformed;
      }
      boolean hasNew = false;
      try {
        for (JsonElement item : page) {
          hasNew |= add.test(item);
        }
      } catch (IllegalArgumentException e) {
        return malformed;
      }
      offset += page.size();
      checkCount(offset);
      if (!hasNew || page.size() < PAGE_ITEMS_MIN) {
        return answer;
      }
    }
  }

  private void checkCount(long count) {
    if (count > ITEMS_MAX) {
      throw http.failure(
          ExitCode.FAILED, "lists more than " + Units.count(ITEMS_MAX) + " subjects or versions");
    }
  }

  /** Some registries list the subjects of a context only when they are asked for it. */
  private void addContexts(Set<String> all) throws InterruptedException {
    Set<String> contexts = new TreeSet<>();
    var _ = readPages("/contexts", item -> contexts.add(SourceJson.subject(item)));
    contexts.remove(".");
    for (String context : contexts) {
      all.addAll(
          subjects(
              "/subjects?deleted=true&subjectPrefix=" + SourceHttp.escape(":" + context + ":")));
    }
  }

  /** The prefix of a name such as ":.staging:orders-value"; null in the default context. */
  private static @Nullable String contextOf(String name) {
    return name.startsWith(":.") ? name.substring(0, Math.max(1, name.indexOf(':', 1)) + 1) : null;
  }

  private List<String> withoutContexts(List<String> names) {
    Map<String, Integer> counts = new HashMap<>();
    List<String> plain = new ArrayList<>();
    for (String name : names) {
      String context = contextOf(name);
      if (context == null) {
        plain.add(name);
      } else {
        counts.merge(context, 1, Integer::sum);
      }
    }
    counts.forEach((context, count) ->
        findings.conflict(
            ("the context " + SchemaView.quoted(context) + " with " + Units.count(count, "subject"))
                + ": Almadia has no contexts; leave it out with --exclude "
                + ShellWords.quote(context + "*")));
    return plain;
  }

  /** Whatever this does not get is fetched version by version. */
  private void prefetch(Runnable tick) throws InterruptedException {
    var _ =
        readPages(
            "/schemas?deleted=true&limit=" + SCHEMAS_IN_PAGE,
            item -> {
              tick.run();
              try {
                SchemaVersion version = SourceJson.version(item);
                return contextOf(version.getSubject()) == null && keep(version);
              } catch (IllegalArgumentException e) {
                return false; // The version's own request names the problem.
              }
            });
  }

  /** Returns whether the version is new. */
  private synchronized boolean keep(SchemaVersion version) {
    maxId = Math.max(maxId, version.getSchema().getId());
    VersionKey key = VersionKey.of(version);
    if (isExcluded(key.subject()) || fetched.containsKey(key)) {
      return fetched.putIfAbsent(key, SchemaVersion.getDefaultInstance()) == null;
    }
    String text = version.getSchema().getText();
    String same = texts.putIfAbsent(text, text);
    SchemaVersion.Builder kept = version.toBuilder();
    textChars +=
        kept.getSchemaBuilder().clearText().build().getSerializedSize()
            + (same == null ? text.length() : 0);
    if (textChars > TEXT_CHARS_MAX) {
      throw http.failure(
          ExitCode.FAILED,
          "has more than "
              + Units.bytes(TEXT_CHARS_MAX)
              + " of schemas; import it in parts with --exclude");
    }
    kept.getSchemaBuilder().setText(same == null ? text : same);
    fetched.put(key, kept.build());
    versionsRead.incrementAndGet();
    return true;
  }

  private synchronized @Nullable SchemaVersion kept(VersionKey key) {
    return fetched.get(key);
  }

  private synchronized int maxId() {
    return maxId;
  }

  private List<Listed> versionsOf(String name, boolean isLive) throws InterruptedException {
    String path = "/subjects/" + SourceHttp.escape(name) + "/versions";
    Set<Integer> all = new TreeSet<>();
    SourceHttp.Answer answer =
        readPages(path + "?deleted=true", item -> all.add(SourceJson.number(item, "version")));
    Set<Integer> live = new TreeSet<>();
    if (isLive && all.size() == 1) {
      live.addAll(all);
    } else if (isLive && answer.isOk()) {
      answer = readPages(path, item -> live.add(SourceJson.number(item, "version")));
    }
    if (!answer.isOk()) {
      noteUnread(SchemaView.quoted(name), !isLive, answer);
      return List.of();
    }
    all.addAll(live);
    checkCount(versionsListed.addAndGet(all.size()));
    return all.stream()
        .map(number -> new Listed(new VersionKey(name, number), !live.contains(number)))
        .toList();
  }

  private List<SchemaVersion> version(Listed listed) throws InterruptedException {
    VersionKey key = listed.key();
    if (kept(key) == null) {
      SourceHttp.Answer answer = http.get(pathOf(key));
      if (!answer.isOk()) {
        noteUnread(key.toString(), listed.isDeleted(), answer);
        return List.of();
      }
      try {
        SchemaVersion version = SourceJson.version(answer.json());
        boolean _ =
            keep(version.toBuilder().setSubject(key.subject()).setVersion(key.version()).build());
      } catch (IllegalArgumentException e) {
        findings.conflict(key + ": " + e.getMessage());
        return List.of();
      }
    }
    return List.of(
        Objects.requireNonNull(kept(key)).toBuilder().setDeleted(listed.isDeleted()).build());
  }

  private static String pathOf(VersionKey key) {
    return "/subjects/"
        + SourceHttp.escape(key.subject())
        + "/versions/"
        + key.version()
        + "?deleted=true";
  }

  /** One damaged subject must not hide the other conflicts. An outage ends the command. */
  private void noteUnread(String what, boolean isDeleted, SourceHttp.Answer answer) {
    if (answer.status() == 401 || answer.status() == 429 || answer.status() > 500) {
      throw http.refusal(answer);
    }
    if (isDeleted && answer.status() == 404) {
      findings.warn(what + " is soft-deleted and is left out, because the source does not show it");
    } else {
      findings.conflict(what + ": the source " + http.describe(answer));
    }
  }

  /** The settings of a subject, or the global ones; none if nothing is set. */
  private List<SubjectConfig> config(String name) throws InterruptedException {
    String what = name.isEmpty() ? "the global config" : "the config of " + SchemaView.quoted(name);
    SourceHttp.Answer answer =
        http.get(name.isEmpty() ? "/config" : "/config/" + SourceHttp.escape(name));
    if (answer.status() == 404) {
      return List.of();
    }
    if (!answer.isOk() || !(answer.json() instanceof JsonObject)) {
      if (name.isEmpty()) {
        throw http.refusal(answer);
      }
      noteUnread(what, false, answer);
      return List.of();
    }
    SourceJson.Settings settings = SourceJson.settings(name, answer.json());
    String unknown = String.join(", ", settings.unknown());
    if (skipsUnknownSettings && !unknown.isEmpty()) {
      findings.warn(what + " is copied without " + unknown);
    } else if (!unknown.isEmpty()) {
      findings.conflict(
          what + ": Almadia lacks " + unknown + "; --skip-unknown-settings copies the rest");
    }
    return List.of(settings.config());
  }

  /** Records may still have the id of a schema that was deleted permanently. */
  private boolean askForMaxId() throws InterruptedException {
    SourceHttp.Answer answer =
        http.get("/schemas/ids/" + Math.max(1, maxId()) + "?fetchMaxId=true");
    return answer.isOk() && maybeNoteId(answer, "maxId");
  }

  /** Records of an excluded subject would be misread if new schemas got its ids. */
  private boolean noteIds(String name) throws InterruptedException {
    Set<Integer> numbers = new TreeSet<>();
    boolean isWhole =
        readPages(
                "/subjects/" + SourceHttp.escape(name) + "/versions?deleted=true",
                item -> numbers.add(SourceJson.number(item, "version")))
            .isOk();
    checkCount(versionsListed.addAndGet(numbers.size()));
    for (int number : numbers) {
      VersionKey key = new VersionKey(name, number);
      isWhole &= kept(key) != null || maybeNoteId(http.get(pathOf(key)), "id");
    }
    if (!isWhole) {
      findings.warn(
          "the ids of " + SchemaView.quoted(name) + " cannot be read, so new schemas may get them");
    }
    return isWhole;
  }

  private synchronized boolean maybeNoteId(SourceHttp.Answer answer, String field) {
    try {
      JsonElement id = answer.json() instanceof JsonObject object ? object.get(field) : null;
      maxId = Math.max(maxId, SourceJson.number(id, field));
      return true;
    } catch (IllegalArgumentException e) {
      return false;
    }
  }

  /** Sends the requests side by side, and returns their results in order. A failure ends all. */
  private static <A, R> List<R> each(List<A> arguments, Request<A, R> request, Runnable tick)
      throws InterruptedException {
    ExecutorService threads = Executors.newFixedThreadPool(THREADS);
    try {
      List<Future<R>> answers =
          arguments.stream().map(argument -> threads.submit(() -> request.send(argument))).toList();
      List<R> results = new ArrayList<>();
      for (Future<R> answer : answers) {
        results.add(answer.get());
        tick.run();
      }
      return results;
    } catch (ExecutionException e) {
      throw e.getCause() instanceof RuntimeException known ? known : new IllegalStateException(e);
    } finally {
      threads.shutdownNow();
    }
  }

  private static <T> List<T> flat(List<List<T>> lists) {
    return lists.stream().flatMap(List::stream).toList();
  }
}
