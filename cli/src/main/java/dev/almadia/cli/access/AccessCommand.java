// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.access;

import static dev.almadia.cli.access.AccessCall.cell;
import static dev.almadia.cli.access.AccessCall.time;
import static dev.almadia.cli.access.AccessCall.word;

import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.text.Json;
import dev.almadia.cli.text.Table;
import dev.almadia.client.AccessAdmin;
import dev.almadia.v1.AccessRole;
import dev.almadia.v1.Acl;
import dev.almadia.v1.Binding;
import dev.almadia.v1.ExplainAccessRequest;
import dev.almadia.v1.ExplainAccessResponse;
import dev.almadia.v1.GrantRoleResponse;
import dev.almadia.v1.ListBindingsResponse;
import dev.almadia.v1.Permission;
import dev.almadia.v1.RevokeRoleResponse;
import dev.almadia.v1.WhoAmIResponse;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code access} commands. */
@Command(
    name = "access",
    description = "Grant, revoke and explain roles.",
    footer = {
      "  almadia access grant billing writer --topic 'billing.*'",
      "  almadia access list",
      "  almadia access whoami",
      ""
    },
    commandListHeading = "%nCommands:%n",
    subcommands = {
      AccessCommand.Grant.class,
      AccessCommand.Revoke.class,
      AccessCommand.ListBindings.class,
      AccessCommand.Explain.class,
      AccessCommand.WhoAmI.class
    })
@SuppressWarnings("unused") // Filled in by picocli.
public final class AccessCommand {
  private static final String PRINCIPALS =
      "A client certificate's name or URI, cn:NAME, key:NAME, jwt:SUBJECT or group:NAME";

  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      description = "Show this help")
  private boolean help;

  @Command(
      name = "grant",
      description = {
        "Give a principal a role, or add patterns to a role that it has.",
        "A pattern is a name, a prefix followed by *, or * alone. Quote it for the shell."
      },
      footer = {
        "  almadia access grant billing writer --topic 'billing.*' --producer 'billing-*'",
        "  almadia access grant key:reports reader --topic orders --group reports",
        "  almadia access grant group:sre operator",
        ""
      })
  static final class Grant implements Runnable {
    @Mixin private AccessCall call;

    @Parameters(index = "0", paramLabel = "PRINCIPAL", description = PRINCIPALS)
    private String principal;

    @Parameters(
        index = "1",
        paramLabel = "ROLE",
        description = "viewer, reader, writer, owner, operator or admin")
    private String role;

    @Mixin private Patterns patterns;

    @Override
    public void run() {
      Binding wanted = patterns.binding(principal, role);
      GrantRoleResponse done = call.make(access -> access.grant(wanted));
      call.printChange(
          done,
          table(List.of(done.getBinding())).render().stripTrailing(),
          done.getUnconfirmedBrokerIdsList());
      if (!done.getChanged()) {
        call.console().say("nothing to do: it was granted before");
      }
      call.withClient(client -> GrantHints.of(client, wanted))
          .forEach(hint -> call.console().say("almadia: warning: " + hint));
    }
  }

  @Command(
      name = "revoke",
      description = {
        "Remove a role, or some of its patterns. Open streams that depend on it end.",
        "Prints the remaining roles. Exit code 3 if nothing matched."
      },
      footer = {
        "  almadia access revoke billing writer --topic 'billing.*'",
        "  almadia access revoke billing --all",
        ""
      })
  static final class Revoke implements Runnable {
    @Mixin private AccessCall call;

    @Parameters(index = "0", paramLabel = "PRINCIPAL", description = PRINCIPALS)
    private String principal;

    @Parameters(index = "1", arity = "0..1", paramLabel = "ROLE", description = "The role")
    private @Nullable String role;

    @Option(names = "--all", description = "All roles of the principal")
    private boolean all;

    @Mixin private Patterns patterns;

    @Override
    public void run() {
      if (all == (role != null)) {
        throw CliException.usage("give either a role or --all");
      }
      Binding unwanted = patterns.binding(principal, role);
      RevokeRoleResponse done = call.make(access -> access.revoke(unwanted));
      if (all
          && call.make(access -> access.acls(principal)).stream().anyMatch(acl -> !acl.getDeny())) {
        call.console().say("ACLs still allow it something; delete them with Kafka's tools");
      }
      if (!done.getChanged()) {
        throw new CliException(
            ExitCode.NOT_FOUND,
            "nothing was revoked: no such role or pattern was granted; see: almadia access list "
                + principal);
      }
      call.printChange(
          done,
          done.getBindingsCount() == 0
              ? principal + " has no roles left"
              : table(done.getBindingsList()).render().stripTrailing(),
          done.getUnconfirmedBrokerIdsList());
    }
  }

  @Command(
      name = "list",
      description = "List the granted roles, and Kafka's ACLs.",
      footer = {"  almadia access list", "  almadia access list key:reports -o json", ""})
  static final class ListBindings implements Runnable {
    @Mixin private AccessCall call;

    @Parameters(arity = "0..1", paramLabel = "PRINCIPAL", description = "Default: all")
    private String principal = "";

    @Override
    public void run() {
      List<Binding> found = call.make(access -> access.bindings(principal));
      List<Acl> acls = call.make(access -> access.acls(principal));
      Table table = table(found);
      for (Acl acl : acls) {
        String name = acl.getResourceName();
        String pattern =
            AccessCall.cell(
                acl.getPrefixed()
                    ? name + "*"
                    : name.length() > 1 && name.endsWith("*") ? name + " (literal)" : name);
        UnaryOperator<String> under = type -> acl.getResourceType().equals(type) ? pattern : "-";
        table.row(
            AccessCall.cell(acl.getPrincipal()),
            textOf(acl),
            under.apply("TOPIC"),
            under.apply("GROUP"),
            under.apply("TRANSACTIONAL_ID"));
      }
      call.output()
          .list(
              ListBindingsResponse.newBuilder().addAllBindings(found).addAllAcls(acls).build(),
              found,
              table);
    }
  }

  /** An ACL without its principal, and without a name that has a column of its own. */
  private static String textOf(Acl acl) {
    boolean hasColumn =
        List.of("TOPIC", "GROUP", "TRANSACTIONAL_ID").contains(acl.getResourceType());
    return ("ACL " + (acl.getDeny() ? "DENY " : "") + acl.getOperation())
        + (hasColumn ? "" : " on " + acl.getResourceType())
        + (List.of("", "*").contains(acl.getHost()) ? "" : " from " + cell(acl.getHost()));
  }

  @Command(
      name = "explain",
      description = {
        "Say whether a principal has a permission, and which role, ACL or deny decides.",
        "Exit code 0 if it has, 4 if not."
      },
      footer = {
        "  almadia access explain billing write orders",
        "  almadia access explain key:reports group-use reports",
        "  almadia access explain group:sre cluster-operate",
        "  almadia access explain User:CN=app,O=Example read orders --host 10.0.0.7",
        ""
      })
  static final class Explain implements Callable<Integer> {
    @Mixin private AccessCall call;

    @Parameters(index = "0", paramLabel = "PRINCIPAL", description = PRINCIPALS)
    private String principal;

    @Parameters(
        index = "1",
        paramLabel = "PERMISSION",
        description =
            "For a topic: describe, read, write or manage. Others: group-describe, -use, -manage;"
                + " producer-describe, -use, -manage; cluster-describe, -operate, -administer")
    private String permission;

    @Parameters(
        index = "2",
        arity = "0..1",
        paramLabel = "NAME",
        description = "The topic, group or producer")
    private String resource = "";

    @Option(names = "--host", paramLabel = "IP", description = "The caller's address")
    private String host = "";

    @Option(
        names = "--subject",
        paramLabel = "SUBJECT",
        description = "The whole subject of the caller's certificate")
    private String subject = "";

    @Option(
        names = "--operation",
        paramLabel = "OPERATION",
        description = "Ask about one of Kafka's operations alone, such as delete or alter-configs")
    private String operation = "";

    @Override
    public Integer call() {
      Permission asked =
          AccessCall.parse(
              Permission.values(),
              "permission",
              permission.replaceFirst("(?i)^(describe|read|write|manage)$", "topic-$1"));
      ExplainAccessRequest question =
          ExplainAccessRequest.newBuilder()
              .setPrincipal(principal)
              .setPermission(asked)
              .setResource(resource)
              .setHost(host)
              .setSubject(subject)
              .setOperation(operation.toUpperCase(Locale.ROOT).replace('-', '_'))
              .build();
      ExplainAccessResponse answer = call.make(access -> access.explain(question));
      call.output()
          .tree(
              Json.of(answer),
              () ->
                  (answer.getAllowed() ? "allowed: " : "denied: ")
                      + answer.getExplanation()
                      + "\n");
      return answer.getAllowed() ? ExitCode.OK : ExitCode.PRECONDITION;
    }
  }

  @Command(
      name = "whoami",
      description = "Show the principal and roles of your credentials.",
      footer = {"  almadia access whoami --certs certs/admin", ""})
  static final class WhoAmI implements Runnable {
    @Mixin private AccessCall call;

    @Override
    public void run() {
      WhoAmIResponse me = call.make(AccessAdmin::whoAmI);
      Table identity =
          new Table("PRINCIPAL", "MEMBER OF", "EXPIRES", "SECURITY")
              .row(
                  me.getPrincipal().isEmpty() ? "(no credentials)" : cell(me.getPrincipal()),
                  listed(me.getGroupPrincipalsList()),
                  time(me.getExpireTimeMs()),
                  word(me.getMode()));
      call.output()
          .tree(
              Json.of(me),
              columns ->
                  identity.render(columns)
                      + "\n"
                      + (me.getBindingsCount() == 0
                          ? "no roles\n"
                          : table(me.getBindingsList()).render(columns))
                      + (me.getAclCount() == 0
                          ? ""
                          : "ACLs that name you: " + me.getAclCount() + "\n"));
    }
  }

  /** The resources that a role covers. */
  static final class Patterns {
    @Option(
        names = "--topic",
        paramLabel = "PATTERN",
        split = ",",
        description = "Topics; repeatable")
    private List<String> topics = new ArrayList<>();

    @Option(
        names = "--group",
        paramLabel = "PATTERN",
        split = ",",
        description = "Consumer groups; repeatable")
    private List<String> groups = new ArrayList<>();

    @Option(
        names = "--producer",
        paramLabel = "PATTERN",
        split = ",",
        description = "Producer names; repeatable")
    private List<String> producers = new ArrayList<>();

    @Option(
        names = "--subject",
        paramLabel = "PATTERN",
        split = ",",
        description = "Schema subjects other than TOPIC-key and TOPIC-value; repeatable")
    private List<String> subjects = new ArrayList<>();

    Binding binding(String principal, @Nullable String role) {
      return Binding.newBuilder()
          .setPrincipal(principal)
          .setRole(
              role == null
                  ? AccessRole.ACCESS_ROLE_UNSPECIFIED
                  : AccessCall.parse(AccessRole.values(), "role", role))
          .addAllTopicPatterns(topics)
          .addAllGroupPatterns(groups)
          .addAllProducerPatterns(producers)
          .addAllSubjectPatterns(subjects)
          .build();
    }
  }

  private static Table table(List<Binding> bindings) {
    int columns = bindings.stream().anyMatch(each -> each.getSubjectPatternsCount() > 0) ? 6 : 5;
    String[] headings = {"PRINCIPAL", "ROLE", "TOPICS", "GROUPS", "PRODUCERS", "SUBJECTS"};
    Table table = new Table(Arrays.copyOf(headings, columns));
    for (Binding each : bindings) {
      Object[] cells = {
        cell(each.getPrincipal()),
        word(each.getRole()),
        listed(each.getTopicPatternsList()),
        listed(each.getGroupPatternsList()),
        listed(each.getProducerPatternsList()),
        listed(each.getSubjectPatternsList())
      };
      table.row(Arrays.copyOf(cells, columns));
    }
    return table;
  }

  private static String listed(List<String> names) {
    return names.isEmpty()
        ? "-"
        : names.stream().map(AccessCall::cell).collect(Collectors.joining(", "));
  }
}
