// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.testing;

import java.io.DataInputStream;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Reads string literals from class files. */
public final class ClassLiterals {
  private ClassLiterals() {}

  /** The string literals of a class, so that a new code in the broker fails this test. */
  public static List<String> textsOf(String resource) throws Exception {
    Map<Integer, String> texts = new HashMap<>();
    List<Integer> literals = new ArrayList<>();
    try (InputStream stream = ClassLiterals.class.getResourceAsStream(resource);
        DataInputStream in = new DataInputStream(stream)) {
      in.readLong();
      int count = in.readUnsignedShort();
      for (int i = 1; i < count; i++) {
        int tag = in.readUnsignedByte();
        switch (tag) {
          case 1 -> texts.put(i, in.readUTF());
          case 8 -> literals.add(in.readUnsignedShort());
          case 7, 16, 19, 20 -> in.readUnsignedShort();
          case 15 -> in.skipNBytes(3);
          case 5, 6 -> {
            in.readLong();
            i++;
          }
          default -> in.readInt();
        }
      }
    }
    return literals.stream().map(texts::get).toList();
  }
}
