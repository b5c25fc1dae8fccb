// SPDX-License-Identifier: Apache-2.0
import module java.base;

/**
 * Prints each class, method and field that the client refers to and a class path lacks. It checks
 * all of almadia-client and almadia-proto, and the classes of almadia-codec that they reach. The
 * rest of that jar needs optional libraries.
 *
 * <p>usage: java Links.java CLASS_PATH_FILE...
 */
final class Links {
  /** It needs SnakeYAML. The client reaches it only through SmallFiles.read, which it never calls. */
  private static final String EXEMPT = "dev/almadia/codec/text/TextReader";

  private final ClassLoader loader;
  private final Map<String, Optional<ClassModel>> models = new HashMap<>();
  private final Set<String> reached = new HashSet<>();
  private final Queue<String> waiting = new ArrayDeque<>();

  private Links(ClassLoader loader) {
    this.loader = loader;
  }

  static void main(String[] files) throws IOException {
    for (String file : files) {
      List<URL> jars = new ArrayList<>();
      List<String> roots = new ArrayList<>();
      for (String entry : Files.readString(Path.of(file)).split(File.pathSeparator)) {
        Path jar = Path.of(entry);
        jars.add(jar.toUri().toURL());
        if (jar.getFileName().toString().matches("almadia-(client|proto)-.*")) {
          roots.addAll(classesIn(jar));
        }
      }
      if (roots.isEmpty()) {
        throw new IllegalArgumentException(file + " does not name the client");
      }
      try (var loader =
          new URLClassLoader(jars.toArray(URL[]::new), ClassLoader.getPlatformClassLoader())) {
        new Links(loader).missing(roots).forEach(each -> IO.println(file + ": " + each));
      }
    }
  }

  private static List<String> classesIn(Path jar) throws IOException {
    try (var zip = new ZipFile(jar.toFile())) {
      return zip.stream()
          .map(ZipEntry::getName)
          .filter(name -> name.endsWith(".class"))
          .map(name -> name.substring(0, name.length() - ".class".length()))
          .toList();
    }
  }

  private Set<String> missing(List<String> roots) {
    Set<String> missing = new TreeSet<>();
    roots.forEach(this::reach);
    for (String user; (user = waiting.poll()) != null; ) {
      for (PoolEntry entry : model(user).orElseThrow().constantPool()) {
        if (entry instanceof ClassEntry type && isLibrary(type)) {
          if (model(type.asInternalName()).isEmpty()) {
            missing.add(user + " uses " + type.asInternalName());
          } else if (type.asInternalName().startsWith("dev/almadia/")) {
            reach(type.asInternalName());
          }
        } else if (entry instanceof MemberRefEntry member
            && isLibrary(member.owner())
            && !has(member.owner(), member)) {
          String owner = member.owner().asInternalName();
          missing.add(user + " uses " + owner + "." + member.name() + " " + member.type());
        }
      }
    }
    return missing;
  }

  private void reach(String name) {
    if (!name.equals(EXEMPT) && reached.add(name)) {
      waiting.add(name);
    }
  }

  /** The compiler has checked the JDK's classes, and an array has no class file. */
  private static boolean isLibrary(ClassEntry type) {
    return !type.asInternalName().startsWith("java/") && !type.asSymbol().isArray();
  }

  /** Whether the class declares or inherits the member. */
  private boolean has(ClassEntry owner, MemberRefEntry member) {
    ClassModel type = model(owner.asInternalName()).orElse(null);
    if (type == null) {
      return false;
    }
    BiPredicate<Utf8Entry, Utf8Entry> matches =
        (name, descriptor) -> name.equals(member.name()) && descriptor.equals(member.type());
    return type.methods().stream().anyMatch(m -> matches.test(m.methodName(), m.methodType()))
        || type.fields().stream().anyMatch(f -> matches.test(f.fieldName(), f.fieldType()))
        || (!member.name().equalsString("<init>")
            && Stream.concat(type.superclass().stream(), type.interfaces().stream())
                .anyMatch(parent -> has(parent, member)));
  }

  private Optional<ClassModel> model(String name) {
    return models.computeIfAbsent(
        name,
        _ -> {
          try (InputStream in = loader.getResourceAsStream(name + ".class")) {
            return in == null
                ? Optional.empty()
                : Optional.of(ClassFile.of().parse(in.readAllBytes()));
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
        });
  }
}
