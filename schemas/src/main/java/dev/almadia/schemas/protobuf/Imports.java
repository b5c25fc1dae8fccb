// SPDX-License-Identifier: Apache-2.0
package dev.almadia.schemas.protobuf;

import com.google.protobuf.ByteString;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import dev.almadia.schemas.InvalidSchemaException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;

/** Finds a file's imports, and puts what they declare into one tree of packages. */
final class Imports {
  /** The bounds of protoc. */
  private static final int PACKAGE_CHARS = 511;

  private static final int PACKAGE_PARTS = 101;

  /** Connect's converter puts Debezium's topic prefix and the table's name there unchanged. */
  private static final Pattern PACKAGE = Pattern.compile("[\\w-]([\\w.-]*[\\w-])?");

  /** The files of protoc that declare only options: see {@link ImplicitOptions}. */
  private static final Pattern OPTIONS_FILE =
      Pattern.compile("google/protobuf/\\w+_(features|options)\\.proto");

  private Imports() {}

  /** A reference wins over a built-in file of its name. */
  static List<ProtoFile.Import> find(
      FileDescriptorProto.Builder file, Map<String, ProtoFile> references, Source source)
      throws InvalidSchemaException {
    List<String> names = new ArrayList<>(file.getDependencyList());
    names.addAll(file.getOptionDependencyList());
    Set<Integer> publicIndexes = new HashSet<>(file.getPublicDependencyList());
    Set<String> seen = new HashSet<>();
    List<ProtoFile.Import> imports = new ArrayList<>();
    for (int i = 0; i < names.size(); i++) {
      String name = names.get(i);
      ProtoFile found = references.containsKey(name) ? references.get(name) : BuiltIns.find(name);
      if (found != null && seen.add(name)) {
        imports.add(new ProtoFile.Import(name, found, publicIndexes.contains(i)));
      } else if (found == null
          && i < file.getDependencyCount()
          && !OPTIONS_FILE.matcher(name).matches()) {
        // Programs do not know the files that are imported only for options.
        source.refuseIfNew(
            name,
            "the import " + Source.quote(name) + " is unknown; add a reference with that name");
      }
    }
    return imports;
  }

  /**
   * The root of the names that a file sees: those of its imports, and of their public imports.
   * Files with one name, or with one identity, are one file.
   */
  static Scope visible(List<ProtoFile.Import> direct, Source source) throws InvalidSchemaException {
    Scope root = new Scope(null, "", new HashMap<>());
    Set<String> names = new HashSet<>();
    Set<ProtoFile> files = new HashSet<>();
    Set<ByteString> identities = new HashSet<>();
    Deque<ProtoFile.Import> queue = new ArrayDeque<>(direct);
    while (!queue.isEmpty()) {
      ProtoFile.Import next = queue.remove();
      ProtoFile file = next.file();
      if (!names.add(next.name()) || !files.add(file)) {
        continue;
      }
      file.imports.stream().filter(ProtoFile.Import::isPublic).forEach(queue::add);
      if (!file.identity.isEmpty() && !identities.add(file.identity)) {
        continue;
      }
      Scope scope = enter(root, file.packageName, next.name(), source);
      for (Map.Entry<String, Object> member : file.members.entrySet()) {
        if (scope.members.putIfAbsent(member.getKey(), member.getValue()) != null
            && source.isStrict) {
          throw source.error(
              next.name(),
              Source.quote(scope.nameOf(member.getKey()))
                  + " is declared by "
                  + Source.quote(next.name())
                  + " and by another import");
        }
      }
    }
    return root;
  }

  /** The scope of a package, which is added if it is new. */
  static Scope enter(Scope root, String packageName, Object node, Source source)
      throws InvalidSchemaException {
    if (packageName.isEmpty()) {
      return root;
    }
    String[] parts = packageName.split("\\.", PACKAGE_PARTS + 1);
    if (packageName.length() > PACKAGE_CHARS || parts.length > PACKAGE_PARTS) {
      throw source.error(node, "a package has at most 511 characters and 101 parts");
    }
    if (!PACKAGE.matcher(packageName).matches()) {
      throw source.error(node, Source.quote(packageName) + " is no name of a package");
    }
    Scope scope = root;
    for (String part : parts) {
      if (!scope.members.containsKey(part)) {
        scope.members.put(part, new Scope(scope, scope.nameOf(part), new HashMap<>()));
      }
      if (!(scope.members.get(part) instanceof Scope inner)) {
        throw source.error(
            node, Source.quote(scope.nameOf(part)) + " is both a package and a declaration");
      }
      scope = inner;
    }
    return scope;
  }
}
