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
  <artifactId>almadia-chaos</artifactId>
  <name>Almadia chaos</name>
  <description>Real brokers under real faults, and what clients saw of it, judged.</description>

  <dependencies>
    <dependency>
      <groupId>dev.almadia</groupId>
      <artifactId>almadia-client</artifactId>
    </dependency>
    <dependency>
      <groupId>dev.almadia</groupId>
      <artifactId>almadia-history</artifactId>
    </dependency>
    <dependency>
      <groupId>dev.almadia</groupId>
      <artifactId>almadia-broker-server</artifactId>
    </dependency>
    <!-- Its clients run on real brokers too. -->
    <dependency>
      <groupId>dev.almadia</groupId>
      <artifactId>almadia-simulation</artifactId>
    </dependency>
    <!-- For the workload kafka. -->
    <dependency>
      <groupId>org.apache.kafka</groupId>
      <artifactId>kafka-clients</artifactId>
      <version>${kafka.version}</version>
    </dependency>
    <dependency>
      <groupId>com.google.code.gson</groupId>
      <artifactId>gson</artifactId>
    </dependency>
    <dependency>
      <groupId>com.tngtech.archunit</groupId>
      <artifactId>archunit-junit6</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <profiles>
    <!-- The store's kill test, for disks that lose power. Left out where tests are: the quick build makes no test classes. -->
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
          <scope>test</scope>
        </dependency>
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
