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
  </parent>
  <artifactId>almadia-schemas</artifactId>
  <name>Almadia schemas</name>
  <description>Avro, Protobuf and JSON Schema: identity, compatibility, and records as JSON.</description>

  <properties>
    <shaded.package>dev.almadia.schemas.shaded</shaded.package>
    <shaded.path>dev/almadia/schemas/shaded</shaded.path>
  </properties>

  <dependencies>
    <dependency>
      <groupId>dev.almadia</groupId>
      <artifactId>almadia-proto</artifactId>
    </dependency>
    <dependency>
      <groupId>com.google.protobuf</groupId>
      <artifactId>protobuf-java-util</artifactId>
      <exclusions>
        <!-- Older than what gRPC needs. -->
        <exclusion>
          <groupId>com.google.errorprone</groupId>
          <artifactId>error_prone_annotations</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <!-- The validator logs through it. The installed pom keeps only what is named here. -->
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-api</artifactId>
    </dependency>

    <!-- These go into the jar. They are not optional, because a build that packages nothing runs on their own jars. -->
    <dependency>
      <groupId>com.fasterxml.jackson.core</groupId>
      <artifactId>jackson-core</artifactId>
      <version>${jackson.version}</version>
    </dependency>
    <dependency>
      <groupId>com.fasterxml.jackson.core</groupId>
      <artifactId>jackson-databind</artifactId>
      <version>${jackson.version}</version>
    </dependency>
    <dependency>
      <groupId>com.networknt</groupId>
      <artifactId>json-schema-validator</artifactId>
      <version>${json-schema-validator.version}</version>
      <exclusions>
        <exclusion>
          <groupId>com.fasterxml.jackson.dataformat</groupId>
          <artifactId>jackson-dataformat-yaml</artifactId>
        </exclusion>
      </exclusions>
    </dependency>

    <dependency>
      <groupId>org.apache.avro</groupId>
      <artifactId>avro</artifactId>
      <version>${avro.version}</version>
      <scope>test</scope>
      <exclusions>
        <exclusion>
          <groupId>org.apache.commons</groupId>
          <artifactId>*</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <artifactId>maven-jar-plugin</artifactId>
        <configuration>
          <!-- A second build would otherwise shade the shaded jar. -->
          <forceCreation>true</forceCreation>
        </configuration>
      </plugin>
      <!-- A program that embeds a broker shares a class path with it, and has its own Jackson and validator. -->
      <plugin>
        <artifactId>maven-shade-plugin</artifactId>
        <executions>
          <execution>
            <id>relocate</id>
            <goals>
              <goal>shade</goal>
            </goals>
            <configuration>
              <dependencyReducedPomLocation>${project.build.directory}/reduced-pom.xml</dependencyReducedPomLocation>
              <artifactSet>
                <includes>
                  <include>com.fasterxml.jackson.core</include>
                  <include>com.networknt</include>
                  <include>com.ethlo.time</include>
                </includes>
              </artifactSet>
              <filters>
                <filter>
                  <artifact>com.*:*</artifact>
                  <excludes>
                    <exclude>module-info.class</exclude>
                    <exclude>META-INF/MANIFEST.MF</exclude>
                    <exclude>META-INF/native-image/**</exclude>
                    <exclude>META-INF/services/**</exclude>
                    <exclude>META-INF/versions/**</exclude>
                    <exclude>THIRD-PARTY.txt</exclude>
                  </excludes>
                </filter>
                <!-- Those of jackson-core say the same, and more. -->
                <filter>
                  <artifact>*:jackson-databind</artifact>
                  <excludes>
                    <exclude>META-INF/LICENSE</exclude>
                    <exclude>META-INF/NOTICE</exclude>
                  </excludes>
                </filter>
                <filter>
                  <artifact>*:jackson-annotations</artifact>
                  <excludes>
                    <exclude>META-INF/LICENSE</exclude>
                    <exclude>META-INF/NOTICE</exclude>
                  </excludes>
                </filter>
              </filters>
              <relocations>
                <relocation>
                  <pattern>com.fasterxml.jackson</pattern>
                  <shadedPattern>${shaded.package}.jackson</shadedPattern>
                </relocation>
                <relocation>
                  <pattern>com.networknt</pattern>
                  <shadedPattern>${shaded.package}.networknt</shadedPattern>
                </relocation>
                <relocation>
                  <pattern>com.ethlo</pattern>
                  <shadedPattern>${shaded.package}.ethlo</shadedPattern>
                </relocation>
                <!-- Resources outside of those packages, and the constants that name them. -->
                <relocation>
                  <pattern>^(/?)(jsv-messages|ucd/|leap_second_dates|draft-0[467]/|draft/)</pattern>
                  <shadedPattern>$1${shaded.path}/$2</shadedPattern>
                  <rawString>true</rawString>
                </relocation>
                <!-- The validator finds a draft's own schema by putting this before the path of its URL. -->
                <relocation>
                  <pattern>^classpath:$</pattern>
                  <shadedPattern>classpath:${shaded.path}/</shadedPattern>
                  <rawString>true</rawString>
                </relocation>
              </relocations>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <!-- RelocatedJarIT runs on the jar alone. -->
      <plugin>
        <artifactId>maven-failsafe-plugin</artifactId>
        <executions>
          <execution>
            <id>relocated-jar</id>
            <goals>
              <goal>integration-test</goal>
              <goal>verify</goal>
            </goals>
            <configuration>
              <argLine>-XX:+UseSerialGC -XX:TieredStopAtLevel=1</argLine>
              <classpathDependencyExcludes>com.fasterxml.jackson.core:*,com.networknt:*,com.ethlo.time:*</classpathDependencyExcludes>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
