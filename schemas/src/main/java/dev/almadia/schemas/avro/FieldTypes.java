// SPDX-License-Identifier: Apache-2.0
package dev.almadia.schemas.avro;

import dev.almadia.schemas.FieldType;
import dev.almadia.schemas.FieldType.Form;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Says which JSON {@link RecordEncoder} takes for a field. */
final class FieldTypes {
  private FieldTypes() {}

  static FieldType of(Type root, @Nullable String field) {
    if (field == null) {
      return new FieldType(forms(root), true);
    }
    Set<Form> forms = EnumSet.noneOf(Form.class);
    boolean isDeclared = false;
    for (Type type : branches(root)) {
      Integer position = type.positions.get(field);
      if (type.kind == Kind.MAP) {
        forms.addAll(forms(type.children[0]));
      } else if (type.kind == Kind.RECORD && position != null) {
        forms.addAll(forms(type.children[position]));
        isDeclared = true;
      }
    }
    return new FieldType(forms, isDeclared);
  }

  static List<String> names(Type root) {
    return branches(root).stream()
        .flatMap(type -> type.fields.stream())
        .map(Field::name)
        .distinct()
        .toList();
  }

  private static List<Type> branches(Type type) {
    return type.kind == Kind.UNION ? List.of(type.children) : List.of(type);
  }

  private static Set<Form> forms(Type type) {
    if (type.logical instanceof Decimal || type.logical instanceof FreeDecimal) {
      return Set.of(Form.DECIMAL);
    }
    if (type.logical instanceof Temporal time) {
      // As a number of days, the date 20260131 would be misread.
      return switch (time.style()) {
        case DATE, TIME -> Set.of(Form.STRING);
        case INSTANT, LOCAL -> Set.of(Form.TIMESTAMP);
      };
    }
    return switch (type.kind) {
      case NULL -> Set.of(Form.NULL);
      case BOOLEAN -> Set.of(Form.BOOLEAN);
      case INT, LONG -> Set.of(Form.INTEGER);
      case FLOAT -> Set.of(Form.FLOAT);
      case DOUBLE -> Set.of(Form.DOUBLE);
      case STRING, BYTES -> Set.of(Form.STRING, Form.EMPTY_STRING);
      case ENUM, FIXED -> Set.of(Form.STRING);
      case ARRAY -> Set.of(Form.ARRAY);
      case MAP, RECORD -> Set.of(Form.OBJECT);
      case UNION -> formsOfUnion(type);
    };
  }

  private static Set<Form> formsOfUnion(Type union) {
    Set<Form> forms = EnumSet.noneOf(Form.class);
    for (int i = 0; i < union.children.length; i++) {
      forms.addAll(forms(union.children[i]));
      if (union.unionForms != null && union.unionForms.isWrapped(i)) {
        forms.add(Form.OBJECT);
      }
    }
    return forms;
  }
}
