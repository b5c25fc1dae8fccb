// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.common;

import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import dev.almadia.cli.oidc.Issuer;
import dev.almadia.cli.oidc.Login;
import dev.almadia.cli.oidc.LoginException;
import dev.almadia.cli.oidc.PrivateFiles;
import dev.almadia.cli.text.Yaml;
import dev.almadia.client.HostAndPort;
import dev.almadia.codec.text.SmallFiles;
import dev.almadia.codec.text.Suggestions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.InstantSource;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The user's profiles: NAME.yaml with the settings, and NAME.login with the tokens of a login. */
public final class Profiles {
  public static final String CLIENT_ID_DEFAULT = "almadia-cli";

  private static final String NAME = "[\\p{L}\\p{N}][\\p{L}\\p{N}._-]{0,63}";
  private static final String SUFFIX = ".yaml";
  private static final String IN_USE = "in-use";

  /** Standard input or a process substitution. Such a name means nothing to a later command. */
  private static final Pattern DESCRIPTOR = Pattern.compile("/dev/stdin|(/dev|/proc/self)/fd/\\d+");

  private final Path home;
  private final Path directory;

  public Profiles(Console console) {
    String config = console.environment().getOrDefault("XDG_CONFIG_HOME", "");
    this.home =
        Path.of(console.environment().getOrDefault("HOME", System.getProperty("user.home")));
    this.directory =
        (config.isEmpty() ? home.resolve(".config") : Path.of(config)).resolve("almadia/profiles");
  }

  /** The profiles' names, sorted. */
  public List<String> names() {
    String[] files = Objects.requireNonNullElse(directory.toFile().list(), new String[0]);
    return Stream.of(files)
        .filter(file -> file.matches(NAME + Pattern.quote(SUFFIX)))
        .map(file -> file.substring(0, file.length() - SUFFIX.length()))
        .sorted()
        .toList();
  }

  /** The name that {@code profile use} has chosen; empty if there is none. */
  public String inUse() {
    Path choice = directory.resolve(IN_USE);
    try {
      return Files.exists(choice) ? SmallFiles.read(choice).strip() : "";
    } catch (IOException e) {
      throw CliException.usage(Errors.why(e) + "; run: almadia profile use --none");
    }
  }

  /** Chooses the profile for commands that name neither a profile nor a server. */
  public void use(String name) throws IOException {
    PrivateFiles.write(existingFile(name).resolveSibling(IN_USE), name + "\n");
  }

  public void useNone() throws IOException {
    Files.deleteIfExists(directory.resolve(IN_USE));
  }

  /** The file of a profile, which need not exist. */
  public Path file(String name) {
    if (!name.matches(NAME)) {
      throw CliException.usage(
          "'" + name + "' is not a profile's name: use up to 64 letters, digits, '.', '_' and '-'");
    }
    return directory.resolve(name + SUFFIX);
  }

  private Path existingFile(String name) {
    if (!Files.exists(file(name))) {
      throw new CliException(
          ExitCode.NOT_FOUND,
          "there is no profile '"
              + name
              + "' in "
              + directory
              + Suggestions.near(name, names())
                  .map(near -> "; did you mean '" + near + "'?")
                  .orElse("; see: almadia profile create --help"));
    }
    return file(name);
  }

  /** Reads a profile. Its relative paths start at its directory. */
  public Map<ProfileKey, String> read(String name) {
    YamlFile yaml;
    try {
      yaml = new YamlFile(file(name).toString(), SmallFiles.read(existingFile(name)));
    } catch (IOException e) {
      throw CliException.usage(Errors.why(e));
    }
    List<String> keys = Stream.of(ProfileKey.values()).map(ProfileKey::key).toList();
    Map<ProfileKey, String> settings = new EnumMap<>(ProfileKey.class);
    for (YamlFile.Field field : yaml.topFields()) {
      String typed = field.key().toLowerCase(Locale.ROOT).replace('_', '-');
      if (!keys.contains(typed)) {
        throw yaml.mistake(
            field.line(),
            "unknown key "
                + YamlFile.quoted(field.key())
                + "; the keys are "
                + String.join(", ", keys));
      }
      ProfileKey key = ProfileKey.valueOf(typed.toUpperCase(Locale.ROOT).replace('-', '_'));
      try {
        if (settings.put(key, checked(key, yaml.text(field).replace('\u00A0', ' ').strip()))
            != null) {
          throw yaml.mistake(field.line(), "'" + key.key() + "' is set twice; delete one");
        }
      } catch (IllegalArgumentException | LoginException e) {
        throw yaml.mistake(field.line(), String.valueOf(e.getMessage()));
      }
    }
    checkWhole(yaml.name(), settings);
    return settings;
  }

  private String checked(ProfileKey key, String value) {
    if (value.isEmpty()) {
      throw new IllegalArgumentException("'" + key.key() + "' is empty");
    }
    return switch (key) {
      case SERVER ->
          HostAndPort.parseList(value).stream()
              .map(HostAndPort::toString)
              .collect(Collectors.joining(","));
      case CERTS, CA, TOKEN_FILE, OIDC_CA ->
          (value.startsWith("~/") ? home.resolve(value.substring(2)) : directory.resolve(value))
              .toString();
      case TLS ->
          switch (value.toLowerCase(Locale.ROOT)) {
            case "true", "yes", "on" -> "true";
            case "false", "no", "off" -> "false";
            default ->
                throw new IllegalArgumentException("'tls' is true or false, not '" + value + "'");
          };
      case OIDC -> new Issuer(value, CLIENT_ID_DEFAULT, "", null).url();
      case CLIENT_ID, SCOPE, AUDIENCE -> value;
    };
  }

  private static void checkWhole(String origin, Map<ProfileKey, String> settings) {
    if (!settings.containsKey(ProfileKey.SERVER)) {
      throw CliException.usage(origin + ": add the line 'server: HOST:PORT'");
    }
    if (settings.containsKey(ProfileKey.OIDC) && settings.containsKey(ProfileKey.TOKEN_FILE)) {
      throw CliException.usage(origin + ": oidc and token-file exclude each other");
    }
  }

  public void write(String name, Map<ProfileKey, String> settings) throws IOException {
    checkWhole("profile " + name, settings);
    JsonObject fields = new JsonObject();
    Map<Path, String> copies = new HashMap<>();
    try {
      for (var setting : settings.entrySet()) {
        ProfileKey key = setting.getKey();
        String value = checked(key, setting.getValue());
        if (key.isPath() && DESCRIPTOR.matcher(value).matches()) {
          copies.put(copyOf(name, key), SmallFiles.read(Path.of(value)));
          value = copyOf(name, key).toAbsolutePath().toString();
        }
        fields.addProperty(key.key(), value);
      }
    } catch (IllegalArgumentException | LoginException e) {
      throw CliException.usage(String.valueOf(e.getMessage()));
    }
    if (!Files.isDirectory(directory)) {
      Files.createDirectories(
          directory,
          PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
    }
    for (var copy : copies.entrySet()) {
      PrivateFiles.write(copy.getKey(), copy.getValue());
    }
    PrivateFiles.write(file(name), Yaml.of(fields));
    deleteCopies(name, fields);
  }

  /** Holds what a pipe has given to {@code profile create}. */
  private Path copyOf(String name, ProfileKey key) {
    return file(name).resolveSibling(name + ".piped-" + key.key());
  }

  /** Deletes the copies that these fields do not name. */
  private void deleteCopies(String name, JsonObject fields) throws IOException {
    for (ProfileKey key : ProfileKey.values()) {
      Path copy = copyOf(name, key).toAbsolutePath();
      if (!new JsonPrimitive(copy.toString()).equals(fields.get(key.key()))) {
        Files.deleteIfExists(copy);
      }
    }
  }

  /** Deletes a profile and its tokens. */
  public void delete(String name) throws IOException {
    boolean _ = logOut(name);
    deleteCopies(name, new JsonObject());
    Files.delete(file(name));
    if (inUse().equals(name)) {
      useNone();
    }
  }

  /** Deletes a profile's tokens. Returns false if it had none. */
  public boolean logOut(String name) throws IOException {
    return Files.deleteIfExists(loginFile(name));
  }

  /** The login of a profile that has an issuer. */
  public Login login(String name) {
    Map<ProfileKey, String> settings = read(name);
    String url = settings.get(ProfileKey.OIDC);
    if (url == null) {
      throw CliException.usage(
          "profile '" + name + "' has no issuer to log in at; create it with --oidc ISSUER");
    }
    return new Login(
        name,
        new Issuer(
            url,
            settings.getOrDefault(ProfileKey.CLIENT_ID, CLIENT_ID_DEFAULT),
            settings.getOrDefault(ProfileKey.AUDIENCE, ""),
            settings.containsKey(ProfileKey.OIDC_CA)
                ? Path.of(settings.get(ProfileKey.OIDC_CA))
                : null),
        loginFile(name),
        InstantSource.system());
  }

  private Path loginFile(String name) {
    return existingFile(name).resolveSibling(name + ".login");
  }
}
