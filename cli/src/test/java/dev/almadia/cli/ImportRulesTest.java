// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Keeps the imports between the packages of the command line going one way. */
@Tag("integration")
class ImportRulesTest {
  private static final JavaClasses CLASSES =
      new ClassFileImporter()
          .importUrl(Main.class.getProtectionDomain().getCodeSource().getLocation());

  @Test
  void packagesFormNoCycle() {
    slices().matching("dev.almadia.(**)").should().beFreeOfCycles().check(CLASSES);
  }

  @Test
  void clientCommandsUseOnlyThePublicApi() {
    noClasses()
        .that()
        .resideOutsideOfPackages("..cli.server", "..cli.demo", "..cli.help", "..cli.certs")
        // They read segments without a broker.
        .and()
        .haveNameNotMatching(".*\\.Bucket(Reader|Scan)(\\$.*)?")
        .should()
        .dependOnClassesThat()
        .resideInAPackage("dev.almadia.broker..")
        .check(CLASSES);
  }
}
