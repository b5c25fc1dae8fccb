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
  <artifactId>almadia-testkit</artifactId>
  <name>Almadia testkit</name>
  <description>Real brokers for tests with JUnit, Spring or no framework.</description>

  <properties>
    <maven.compiler.release>${client.java.release}</maven.compiler.release>
    <!-- The oldest supported line, so that the kit uses nothing newer. -->
    <spring.version>6.2.19</spring.version>
    <!-- BrokerJars reads the files that the build writes there. -->
    <broker.resources>${project.build.outputDirectory}/dev/almadia/testkit</broker.resources>
  </properties>

  <dependencies>
    <dependency>
      <groupId>dev.almadia</groupId>
      <artifactId>almadia-client</artifactId>
    </dependency>
    <!-- The broker with its Kafka port. The kit's jar holds it for a child process, so it is optional and reaches no application. -->
    <dependency>
      <groupId>dev.almadia</groupId>
      <artifactId>almadia-kafka</artifactId>
      <scope>runtime</scope>
      <optional>true</optional>
    </dependency>
    <dependency>
      <groupId>org.springframework</groupId>
      <artifactId>spring-test</artifactId>
      <version>${spring.version}</version>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <groupId>org.springframework</groupId>
      <artifactId>spring-context</artifactId>
      <version>${spring.version}</version>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <groupId>org.junit.jupiter</groupId>
      <artifactId>junit-jupiter-api</artifactId>
      <scope>provided</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <artifactId>maven-enforcer-plugin</artifactId>
        <configuration>
          <!-- This module is itself a test library. -->
          <rulesToSkip>bannedDependencies</rulesToSkip>
        </configuration>
      </plugin>
      <plugin>
        <artifactId>maven-source-plugin</artifactId>
      </plugin>
      <plugin>
        <artifactId>maven-javadoc-plugin</artifactId>
      </plugin>
      <!-- Tests of this build run the brokers from this class path, because `mvn test` makes no jars. -->
      <plugin>
        <artifactId>maven-dependency-plugin</artifactId>
        <executions>
          <execution>
            <id>broker-class-path</id>
            <phase>process-classes</phase>
            <goals>
              <goal>build-classpath</goal>
            </goals>
            <configuration>
              <outputFile>${broker.resources}/broker.classpath</outputFile>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <artifactId>maven-jar-plugin</artifactId>
        <configuration>
          <excludes>
            <exclude>**/broker.classpath</exclude>
          </excludes>
        </configuration>
      </plugin>
      <plugin>
        <artifactId>maven-antrun-plugin</artifactId>
        <executions>
          <!-- rocksdbjni carries 15 native libraries, 101 MB, zstd-jni 17, lz4-java 9, and snappy-java 27. The kit and the distribution,
               which takes these jars too, are for Linux and macOS on x86_64 and aarch64. -->
          <execution>
            <id>trim-natives</id>
            <phase>prepare-package</phase>
            <goals>
              <goal>run</goal>
            </goals>
            <configuration>
              <target>
                <!-- The kit and the archive take every jar of this folder, so those of earlier builds must go. RocksDB's is slow to make again. -->
                <delete>
                  <fileset dir="${project.build.directory}/trimmed" excludes="rocksdbjni-${rocksdb.version}.jar" erroronmissingdir="false"/>
                </delete>
                <zip destfile="${project.build.directory}/trimmed/rocksdbjni-${rocksdb.version}.jar"
                     modificationtime="${project.build.outputTimestamp}" whenempty="fail">
                  <zipfileset src="${org.rocksdb:rocksdbjni:jar}"
                              excludes="*.dll,*ppc64le*,*s390x*,*riscv64*,*linux32*,*musl*"/>
                </zip>
                <zip destfile="${project.build.directory}/trimmed/zstd-jni-${zstd.version}.jar"
                     modificationtime="${project.build.outputTimestamp}" whenempty="fail">
                  <zipfileset src="${com.github.luben:zstd-jni:jar}"
                              excludes="aix/,freebsd/,win/,linux/arm/,linux/i386/,linux/loongarch64/,linux/mips64/,linux/ppc64/,linux/ppc64le/,linux/riscv64/,linux/s390x/"/>
                </zip>
                <zip destfile="${project.build.directory}/trimmed/lz4-java-${lz4.version}.jar"
                     modificationtime="${project.build.outputTimestamp}" whenempty="fail">
                  <zipfileset src="${at.yawk.lz4:lz4-java:jar}" excludes="**/windows/,**/i386/,**/ppc64le/,**/riscv64/,**/s390x/"/>
                </zip>
                <basename property="snappy.jar" file="${org.xerial.snappy:snappy-java:jar}"/>
                <zip destfile="${project.build.directory}/trimmed/${snappy.jar}"
                     modificationtime="${project.build.outputTimestamp}" whenempty="fail">
                  <zipfileset src="${org.xerial.snappy:snappy-java:jar}"
                              excludes="**/AIX/,**/FreeBSD/,**/SunOS/,**/Windows/,**/android-*/,**/arm/,**/armv*/,**/loongarch64/,**/ppc*/,**/riscv64/,**/s390x/,**/x86/"/>
                </zip>
              </target>
            </configuration>
          </execution>
          <execution>
            <id>nest-broker</id>
            <phase>prepare-package</phase>
            <goals>
              <goal>run</goal>
            </goals>
            <configuration>
              <target>
                <!-- Ant would keep an archive that has a jar too many. -->
                <delete file="${broker.resources}/broker.zip"/>
                <zip destfile="${broker.resources}/broker.zip" compress="false" duplicate="fail"
                     modificationtime="${project.build.outputTimestamp}">
                  <fileset dir="${project.build.directory}/trimmed"/>
                  <mappedresources>
                    <restrict>
                      <path refid="maven.runtime.classpath"/>
                      <type type="file"/>
                      <none>
                        <name regex="almadia-client-[0-9][^/]*jar$"/>
                        <name regex="(rocksdbjni|zstd-jni|lz4-java|snappy-java)-[0-9][^/]*jar$"/>
                        <!-- deploy/src/assembly/distribution.xml leaves these out too, and says why. -->
                        <name regex="(jackson-[a-z]+|json-schema-validator|itu|prometheus-metrics-exposition-formats)-[0-9][^/]*jar$"/>
                      </none>
                    </restrict>
                    <flattenmapper/>
                  </mappedresources>
                </zip>
                <checksum file="${broker.resources}/broker.zip" algorithm="SHA-256" fileext=".sha256" forceoverwrite="true"/>
              </target>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
