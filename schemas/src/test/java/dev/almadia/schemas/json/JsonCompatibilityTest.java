// SPDX-License-Identifier: Apache-2.0
package dev.almadia.schemas.json;

import static dev.almadia.schemas.json.Texts.V2019;
import static dev.almadia.schemas.json.Texts.V2020;
import static dev.almadia.schemas.json.Texts.V4;
import static dev.almadia.schemas.json.Texts.imported;
import static dev.almadia.schemas.json.Texts.list;
import static dev.almadia.schemas.json.Texts.schema;
import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.schemas.ParsedSchema;
import dev.almadia.schemas.SchemaLimits;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class JsonCompatibilityTest {
  private static final String ID = "'id':{'type':'integer'}";
  private static final String NOTE = ID + ",'note':{'type':'string'}";

  private static List<String> conflicts(String writer, String reader) {
    return schema(reader).read(schema(writer), false).conflicts();
  }

  private static List<String> lenient(String writer, String reader) {
    return schema(reader).read(schema(writer), true).conflicts();
  }

  private static void widens(String narrow, String wide) {
    assertThat(conflicts(narrow, wide)).as(narrow + " to " + wide).isEmpty();
    assertThat(conflicts(wide, narrow))
        .as(wide + " to " + narrow)
        .isNotEmpty()
        .allMatch(c -> c.startsWith("/") && !c.contains("cannot be compared"));
  }

  private static void equal(String one, String other) {
    assertThat(conflicts(one, other)).as(one + " to " + other).isEmpty();
    assertThat(conflicts(other, one)).as(other + " to " + one).isEmpty();
  }

  private static String open(String properties) {
    return "{'type':'object','properties':{" + properties + "},'required':['id']}";
  }

  private static String closed(String properties) {
    return "{'additionalProperties':false," + open(properties).substring(1);
  }

  @Test
  void typesAndValuesMayOnlyGrow() {
    widens("{'type':'integer'}", "{'type':'number'}");
    widens("{'type':'string'}", "{'type':['string','null']}");
    widens("{'const':'a'}", "{'enum':['b','a']}");
    widens("{'enum':['a','bc']}", "{'type':'string','pattern':'^[a-c]+$','maxLength':2}");
    widens("false", "{'type':'null'}");
    equal("{'type':'boolean'}", "{'enum':[false,true]}");
    equal("{'type':'string','format':'date','title':'a'}", "{'type':'string','default':'x'}");
  }

  @Test
  void limitsMayOnlyLoosen() {
    widens("{'exclusiveMinimum':1}", "{'minimum':1}");
    widens("{'maximum':1}", "{'exclusiveMaximum':1.5}");
    widens("{'multipleOf':0.5}", "{'multipleOf':0.25}");
    widens("{'minLength':2,'maxLength':5}", "{'minLength':1,'maxLength':6}");
    widens("{'pattern':'a'}", "{}");
    widens("{'maxItems':1}", "{'uniqueItems':true}");
    widens("{'required':['a','b']}", "{'minProperties':2}");
    widens("{'contains':{'type':'integer'}}", "{'contains':{'type':'number'},'minItems':1}");
    equal(
        "{'type':'integer','exclusiveMinimum':0}", "{'type':'integer','minimum':1,'multipleOf':1}");
    equal("{" + V4 + ",'maximum':3,'exclusiveMaximum':true}", "{'exclusiveMaximum':3}");
    equal("{'type':'string'}", "{'type':'string','minimum':3}");
  }

  @Test
  void itemsAndTuplesAreComparedByPlace() {
    String tuple = "{'items':[{'type':'integer'},{'type':'string'}],'additionalItems':false}";
    widens(tuple, "{'items':{'type':['integer','string']},'maxItems':2}");
    widens("{'items':[{'type':'integer'}],'maxItems':1}", tuple);
    equal(
        tuple,
        "{" + V2020 + ",'prefixItems':[{'type':'integer'},{'type':'string'}],'items':false}");
  }

  @Test
  void aClosedObjectMayGainAPropertyAndAnOpenOneMayLoseOne() {
    widens(closed(ID), closed(NOTE));
    widens(open(NOTE), open(ID));
    widens(closed(ID), open(NOTE));
    equal(open(ID), open(ID + ",'any':{'title':'x'}"));
  }

  @Test
  void anOpenObjectGainsAPropertyOnlyIfThePolicyIsLenient() {
    assertThat(conflicts(open(ID), open(NOTE)))
        .containsExactly(
            "/note: the reader adds this property, but the writer's object is open, so its records"
                + " may hold any value there; the compatibility policy LENIENT allows this");
    assertThat(lenient(open(ID), open(NOTE))).isEmpty();
    assertThat(lenient(open(NOTE), open(ID))).isEmpty();
  }

  @Test
  void leniencyAllowsNothingElseAndIsNotAdvisedThere() {
    String[][] changes = {
      {open(ID), open(NOTE).replace("['id']", "['id','note']")},
      {closed(NOTE), closed(ID)},
      {open(ID), closed(ID)},
      {"{'additionalProperties':{'type':'integer'}}", "{'properties':{'a':{'type':'string'}}}"},
      {"{'anyOf':[{'type':'null'}," + open(ID) + "]}", "{'properties':{'id':{'type':'string'}}}"},
    };
    for (String[] change : changes) {
      assertThat(lenient(change[0], change[1])).as(change[1]).isNotEmpty();
      assertThat(conflicts(change[0], change[1]))
          .isNotEmpty()
          .noneMatch(c -> c.contains("LENIENT"));
    }
  }

  @Test
  void aNewRequiredPropertyNeedsADefault() {
    String required = closed(NOTE).replace("['id']", "['id','note']");
    String defaulted = required.replace("'string'", "'string','default':''");
    assertThat(conflicts(closed(ID), required))
        .containsExactly(
            "/note: the reader requires this property without a valid default, but the writer may omit it");
    assertThat(conflicts(closed(ID), defaulted)).isEmpty();
    assertThat(conflicts(closed(ID), defaulted.replace("''", "null"))).hasSize(1);
    assertThat(
            conflicts(
                "{'oneOf':[{'type':'null'}," + closed(ID) + "]}",
                "{'oneOf':[{'type':'null'}," + defaulted + "]}"))
        .isEmpty();
    assertThat(conflicts("{'not':" + defaulted + "}", "{'not':" + closed(NOTE) + "}")).isNotEmpty();
  }

  @Test
  void patternsNamesAndDependenciesAreCompared() {
    String pattern = "{'patternProperties':{'^x':{'type':'integer'}},'additionalProperties':false}";
    widens(pattern, pattern.replace("integer", "number"));
    widens(pattern, "{'additionalProperties':{'type':'number'}}");
    widens("{'properties':{'x1':{'const':1}},'additionalProperties':false}", pattern);
    widens(closed(ID), "{'propertyNames':{'maxLength':2},'maxProperties':1}");
    widens("{'propertyNames':{'enum':['a']}}", "{'propertyNames':{'enum':['a','b']}}");
    widens("{'dependencies':{'a':['b','c']}}", "{" + V2019 + ",'dependentRequired':{'a':['b']}}");
    widens(closed(ID), "{'dependencies':{'a':['b'],'id':{'minProperties':1}}}");
  }

  @Test
  void combinationsAreComparedByMeaning() {
    widens("{'allOf':[{'minimum':1},{'maximum':2}]}", "{'maximum':3}");
    widens("{'not':{'type':'number'}}", "{'not':{'type':'integer'}}");
    widens("{'not':{'enum':[1,2]}}", "{'not':{'const':1}}");
    widens("{'oneOf':[{'minimum':1},{'maximum':5}]}", "{'anyOf':[{'maximum':5},{'minimum':1}]}");
    equal("{'type':['string','null']}", "{'oneOf':[{'type':'null'},{'type':'string'}]}");
    equal("{'oneOf':[{'minimum':1},{'maximum':5}]}", "{'oneOf':[{'maximum':5},{'minimum':1}]}");
    String test = "{'if':{'required':['a']},'then':{'maxProperties':3},'else':{'required':['b']}}";
    widens(test, test.replace("3", "4"));
    widens(test, test.replace(",'else':{'required':['b']}", ""));
    assertThat(conflicts("{'type':'integer'}", "{'oneOf':[{'type':'integer'},{'type':'number'}]}"))
        .containsExactly(
            "/: a value of the writer may match two alternatives of the reader's oneOf");
  }

  @Test
  void unevaluatedPropertiesCloseAnObject() {
    UnaryOperator<String> sealed =
        p -> "{" + V2020 + ",'allOf':[" + open(p) + "],'unevaluatedProperties':false}";
    widens(sealed.apply(ID), sealed.apply(NOTE));
    equal(sealed.apply(ID), closed(ID));
  }

  @Test
  void recursiveSchemasAreComparedToAnyDepth() {
    String tree = closed(ID + ",'children':{'items':{'$ref':'#'}}");
    widens(tree, tree.replace("integer", "number"));
    String dynamic =
        "{" + V2020 + ",'$dynamicAnchor':'n','items':{'$dynamicRef':'#n'},'maxItems':2}";
    widens(dynamic, dynamic.replace(":2}", ":3}"));
    equal(
        tree,
        "{'$ref':'#/definitions/t','definitions':{'t':"
            + tree.replace("#", "#/definitions/t")
            + "}}");
  }

  @Test
  void theSameTextWithAChangedReferenceIsCompared() {
    ParsedSchema narrow = schema("{'items':{'$ref':'m'}}", Map.of("m", schema("{'maximum':1}")));
    ParsedSchema wide = schema("{'items':{'$ref':'m'}}", Map.of("m", schema("{'maximum':2}")));
    assertThat(wide.read(narrow, false).conflicts()).isEmpty();
    assertThat(narrow.read(wide, false).conflicts())
        .containsExactly("/*: the reader demands a number of at most 1, but the writer does not");
  }

  @Test
  void anUnchangedPartIsCompatibleHoweverOdd() throws Exception {
    for (String odd :
        List.of(
            "'oneOf':[{'not':{'pattern':'(a)\\\\1'}},{'multipleOf':3},{}]",
            "'not':{'$ref':'nowhere'}",
            "'anyOf':[{'$ref':'#/properties/odd'},{'minimum':1}]",
            "'patternProperties':{'(a':{'type':'null'}}",
            "'if':{'contains':{'const':1}},'then':{'uniqueItems':true}")) {
      String part = ",'odd':{" + odd + "}";
      assertThat(imported(closed(NOTE + part)).read(imported(closed(ID + part)), false).conflicts())
          .as(odd)
          .isEmpty();
      String beside = "{" + odd + ",'properties':{'id':{'type':'integer'}}}";
      assertThat(
              imported(beside.replace("integer", "number"))
                  .read(imported(beside), false)
                  .conflicts())
          .as(odd)
          .isEmpty();
    }
  }

  @Test
  void pydanticModelsEvolve() {
    UnaryOperator<String> model =
        line ->
            "{'$defs':{'Line':"
                + line
                + ",'State':{'enum':['new'],'type':'string'}},"
                + closed(
                        ID
                            + ",'state':{'$ref':'#/$defs/State','default':'new'},'line':{'anyOf':[{'$ref':'#/$defs/Line'},{'type':'null'}],'default':null}")
                    .substring(1);
    String first = model.apply(closed(ID));
    widens(first, model.apply(closed(NOTE)));
    widens(first, first.replace("['new']", "['new','paid']"));
    widens(first, first.replace(ID, "'id':{'anyOf':[{'type':'integer'},{'type':'null'}]}"));
    equal(first, first.replace("Line", "Item"));
    assertThat(conflicts(model.apply(open(ID)), model.apply(open(NOTE))))
        .singleElement()
        .asString()
        .startsWith("/line/note: ")
        .endsWith("LENIENT allows this");
  }

  @Test
  void connectAndJacksonUnionsWithNullEvolve() {
    UnaryOperator<String> optional =
        s ->
            closed(
                ID
                    + ",'after':{'connect.index':1,'oneOf':[{'type':'null','title':'Not included'},"
                    + s
                    + "]}");
    widens(optional.apply(closed(ID)), optional.apply(closed(NOTE)));
    widens(closed(ID + ",'after':" + open(ID)), optional.apply(open(ID)));
    assertThat(lenient(optional.apply(open(ID)), optional.apply(open(NOTE)))).isEmpty();
    assertThat(
            conflicts(
                optional.apply(open(ID)), optional.apply(open(ID.replace("integer", "string")))))
        .containsExactly("/after/id: the writer allows integer, but the reader allows only string");
  }

  @Test
  @Tag("integration")
  void taggedUnionsGainAlternativesAndProperties() {
    for (String keyword : List.of("oneOf", "anyOf")) {
      String union =
          "{'"
              + keyword
              + "':["
              + list(300, i -> closed("'id':{'type':'string','enum':['k" + i + "']}"));
      widens(union + "]}", union + "," + closed("'id':{'const':'new'}") + "]}");
      widens(union + "]}", union.replace("['k7']}", "['k7']},'x':{}") + "]}");
    }
  }

  @Test
  void untaggedOpenAlternativesEvolveUnderLeniency() {
    String union = "{'oneOf':[{'type':'object','required':['a']}," + open(ID) + "]}";
    assertThat(lenient(union, union.replace(ID, NOTE))).isEmpty();
    assertThat(lenient(union.replace(ID, NOTE), union)).isEmpty();
  }

  @Test
  void zodSchemasEvolve() {
    equal("{'anyOf':[{'not':{}},{'type':'string'}]}", "{'type':'string'}");
    widens(
        "{'anyOf':[{'const':'a'},{'const':1}]}", "{'type':['string','number'],'enum':['a',1,2]}");
    String shared = closed(ID + ",'parent':{'$ref':'#/properties/id'}");
    widens(shared, shared.replace("integer", "number"));
  }

  @Test
  @Tag("integration")
  void eachConflictIsNamedUpToTheLimit() {
    String before =
        closed(ID + ",'state':{'enum':['a','b']},'tags':{'items':{'maxLength':9}},'old':{}");
    String after = closed(ID + ",'state':{'enum':['a']},'tags':{'items':{'maxLength':5}}");
    assertThat(conflicts(before, after))
        .containsExactly(
            "/state: the writer allows \"b\", but the reader does not",
            "/tags/*: the reader demands at most 5 characters, but the writer does not",
            "/old: the writer allows this property, but the reader does not");
    assertThat(conflicts(closed(ID + "," + list(500, i -> "'p" + i + "':{}")), closed(ID)))
        .hasSize(SchemaLimits.FINDINGS);
  }

  @Test
  void aRecursiveStructOfConnectTakesAColumn() {
    String table =
        "{'type':'object','id':'#id1','title':'shop-db.public.orders.Value',"
            + "'additionalProperties':false,'properties':{%s'parent':{'$ref':'#id1'},"
            + "'price':{'type':'number','connect.type':'bytes','default':'AA=='}}}";
    String before = table.formatted("");
    String after =
        table.formatted("'note':{'connect.index':2,'oneOf':[{'type':'null'},{'type':'string'}]},");

    assertThat(conflicts(before, after)).isEmpty();
    assertThat(conflicts(after, before)).isNotEmpty();
  }

  @Test
  void aDefinitionThatManyAlternativesShareTakesAProperty() {
    String action =
        "{'type':'object','additionalProperties':false,'required':['user','action','e%1$d'],"
            + "'properties':{'user':{'$ref':'#/$defs/user'},'action':{'const':%2$d},'e%1$d':{}}}";
    String events =
        "{'oneOf':["
            + Texts.list(40, e -> "{'oneOf':[" + Texts.list(3, a -> action.formatted(e, a)) + "]}")
            + "],'$defs':{'user':{'type':'object','additionalProperties':false,'required':["
            + Texts.list(40, i -> "'p" + i + "'")
            + "],'properties':{@"
            + Texts.list(40, i -> "'p" + i + "':{'type':'string'}")
            + "}}}}";
    String before = events.replace("@", "");
    String after = events.replace("@", "'note':{'type':'string'},");

    assertThat(conflicts(before, after)).isEmpty();
    assertThat(conflicts(after, before))
        .containsExactly("/user/note: the writer allows this property, but the reader does not");
  }
}
