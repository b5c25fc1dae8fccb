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
  <artifactId>almadia-lab</artifactId>
  <name>Almadia lab</name>
  <description>The commands that test Almadia: simulate, chaos, verify and bench steady.</description>

  <properties>
    <test.classes.at.once>3</test.classes.at.once>
  </properties>

  <dependencies>
    <dependency>
      <groupId>dev.almadia</groupId>
      <artifactId>almadia-cli</artifactId>
    </dependency>
    <dependency>
      <groupId>dev.almadia</groupId>
      <artifactId>almadia-history</artifactId>
    </dependency>
    <dependency>
      <groupId>dev.almadia</groupId>
      <artifactId>almadia-simulation</artifactId>
    </dependency>
    <dependency>
      <groupId>dev.almadia</groupId>
      <artifactId>almadia-chaos</artifactId>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <artifactId>maven-compiler-plugin</artifactId>
        <executions>
          <execution>
            <id>default-compile</id>
            <configuration>
              <annotationProcessorPaths combine.children="append">
                <path>
                  <groupId>info.picocli</groupId>
                  <artifactId>picocli-codegen</artifactId>
                  <version>${picocli.version}</version>
                </path>
              </annotationProcessorPaths>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <!-- The fake cluster of cli's tests. A build that skips tests has no such jar. -->
    <profile>
      <id>cli-tests</id>
      <activation>
        <property>
          <name>!maven.test.skip</name>
        </property>
      </activation>
      <dependencies>
        <dependency>
          <groupId>dev.almadia</groupId>
          <artifactId>almadia-cli</artifactId>
          <version>${project.version}</version>
          <type>test-jar</type>
          <scope>test</scope>
        </dependency>
      </dependencies>
    </profile>
  </profiles>
</project>
