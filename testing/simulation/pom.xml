<?xml version="1.0" encoding="UTF-8"?>
<!-- SPDX-License-Identifier: Apache-2.0 -->
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>dev.almadia</groupId>
    <artifactId>almadia</artifactId>
    <version>0.7.0-SNAPSHOT</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>
  <artifactId>almadia-simulation</artifactId>
  <name>Almadia simulation</name>
  <description>The whole cluster in one thread under virtual time, with every fault.</description>

  <properties>
    <test.heap>2g</test.heap>
  </properties>

  <dependencies>
    <dependency>
      <groupId>dev.almadia</groupId>
      <artifactId>almadia-broker-server</artifactId>
    </dependency>
    <dependency>
      <groupId>dev.almadia</groupId>
      <artifactId>almadia-history</artifactId>
    </dependency>
    <dependency>
      <groupId>com.tngtech.archunit</groupId>
      <artifactId>archunit-junit6</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <artifactId>maven-failsafe-plugin</artifactId>
        <configuration>
          <excludedGroups>long-run</excludedGroups>
        </configuration>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <!-- For the part simulator-tests of tools/long-run: of the tests that -Dtest names, Surefire runs those that Failsafe leaves out. -->
    <profile>
      <id>long-run</id>
      <properties>
        <groups>long-run</groups>
        <failIfNoTests>true</failIfNoTests>
        <surefire.failIfNoSpecifiedTests>true</surefire.failIfNoSpecifiedTests>
      </properties>
    </profile>
    <!-- The contract of a store as tests, and crashes of the real one. Without tests there is no such jar, and Maven
         would look for it even so. -->
    <profile>
      <id>store-tests</id>
      <activation>
        <property>
          <name>!maven.test.skip</name>
        </property>
      </activation>
      <dependencies>
        <dependency>
          <groupId>dev.almadia</groupId>
          <artifactId>almadia-storage</artifactId>
          <version>${project.version}</version>
          <type>test-jar</type>
          <scope>test</scope>
        </dependency>
      </dependencies>
    </profile>
  </profiles>
</project>
