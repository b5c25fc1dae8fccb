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
  <artifactId>almadia-deploy</artifactId>
  <packaging>pom</packaging>
  <name>Almadia deploy</name>
  <description>The distribution; beside it the container image, the compose file and the systemd unit.</description>

  <properties>
    <!-- The profiles below name the other platforms. -->
    <protoc.os>linux</protoc.os>
    <protoc.arch>x86_64</protoc.arch>
    <protoc.directory>${project.basedir}/../clients/node/target/protoc-${protobuf.version}</protoc.directory>
  </properties>

  <dependencies>
    <dependency>
      <groupId>dev.almadia</groupId>
      <artifactId>almadia-cli</artifactId>
    </dependency>
    <dependency>
      <groupId>dev.almadia</groupId>
      <artifactId>almadia-lab</artifactId>
    </dependency>
    <!-- These two go into maven/ of the archive. Their scope keeps them out of lib/. -->
    <dependency>
      <groupId>dev.almadia</groupId>
      <artifactId>almadia-testkit</artifactId>
      <version>${project.version}</version>
      <scope>provided</scope>
      <exclusions>
        <exclusion>
          <groupId>*</groupId>
          <artifactId>*</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>dev.almadia</groupId>
      <artifactId>almadia-spring-boot-starter</artifactId>
      <version>${project.version}</version>
      <scope>provided</scope>
      <exclusions>
        <exclusion>
          <groupId>*</groupId>
          <artifactId>*</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <!-- The Node package's stubs need protoc and Google's protos. clients/node/generate.js also calls these executions by their ids. -->
      <plugin>
        <artifactId>maven-dependency-plugin</artifactId>
        <executions>
          <execution>
            <id>protoc</id>
            <phase>prepare-package</phase>
            <goals>
              <goal>copy</goal>
            </goals>
            <configuration>
              <artifactItems>
                <artifactItem>
                  <groupId>com.google.protobuf</groupId>
                  <artifactId>protoc</artifactId>
                  <version>${protobuf.version}</version>
                  <type>exe</type>
                  <classifier>${protoc.os}-${protoc.arch}</classifier>
                  <destFileName>protoc</destFileName>
                </artifactItem>
              </artifactItems>
              <outputDirectory>${protoc.directory}</outputDirectory>
            </configuration>
          </execution>
          <execution>
            <id>protoc-include</id>
            <phase>prepare-package</phase>
            <goals>
              <goal>unpack</goal>
            </goals>
            <configuration>
              <artifactItems>
                <artifactItem>
                  <groupId>com.google.protobuf</groupId>
                  <artifactId>protobuf-java</artifactId>
                  <version>${protobuf.version}</version>
                </artifactItem>
              </artifactItems>
              <includes>**/*.proto</includes>
              <outputDirectory>${protoc.directory}/include</outputDirectory>
              <markersDirectory>${protoc.directory}/include</markersDirectory>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <!-- This plugin comes before the next one, whose execution check-parts reads the archive in the same phase. -->
      <plugin>
        <artifactId>maven-assembly-plugin</artifactId>
        <executions>
          <execution>
            <id>distribution</id>
            <phase>package</phase>
            <goals>
              <goal>single</goal>
            </goals>
            <configuration>
              <finalName>almadia-${project.version}</finalName>
              <appendAssemblyId>false</appendAssemblyId>
              <tarLongFileMode>posix</tarLongFileMode>
              <descriptors>
                <descriptor>src/assembly/distribution.xml</descriptor>
              </descriptors>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <artifactId>maven-antrun-plugin</artifactId>
        <executions>
          <execution>
            <id>repository</id>
            <phase>prepare-package</phase>
            <goals>
              <goal>run</goal>
            </goals>
            <configuration>
              <target>
                <property name="version" value="${project.version}"/>
                <property name="repository" value="${project.build.directory}/maven"/>
                <ant antfile="src/build/repository.xml" dir="${project.basedir}"/>
              </target>
            </configuration>
          </execution>
          <!-- `almadia certs` builds certificates with Bouncy Castle and signs them with the JDK, so it needs none of the ciphers and
               providers. The signatures of these jars matter only for a provider. Of Google's common protos, the API uses rpc, and
               schemas may import type. deploy/check-jars fails if a class that was left out can be reached. -->
          <execution>
            <id>trim-classes</id>
            <phase>prepare-package</phase>
            <goals>
              <goal>run</goal>
            </goals>
            <configuration>
              <target>
                <!-- The archive takes every jar of this folder, so those of earlier builds must go. -->
                <delete dir="${project.build.directory}/trimmed"/>
                <macrodef name="keep">
                  <attribute name="from"/>
                  <attribute name="includes"/>
                  <sequential>
                    <local name="trimmed.jar"/>
                    <basename property="trimmed.jar" file="@{from}"/>
                    <!-- The archive's gzip packs uncompressed classes better, because it sees many at once. -->
                    <zip destfile="${project.build.directory}/trimmed/${trimmed.jar}" compress="false"
                         modificationtime="${project.build.outputTimestamp}" whenempty="fail">
                      <zipfileset src="@{from}" includes="META-INF/LICENSE*,@{includes}"/>
                    </zip>
                  </sequential>
                </macrodef>
                <keep from="${org.bouncycastle:bcprov-jdk18on:jar}"
                      includes="org/*/asn1/,org/*/internal/asn1/,org/*/math/,org/*/util/,org/*/crypto/*.class,org/*/crypto/constraints/,
                                org/*/crypto/digests/,org/*/crypto/params/,org/*/jcajce/io/,org/*/jcajce/spec/,org/*/jcajce/util/,
                                org/*/jcajce/provider/**/util/"/>
                <keep from="${org.bouncycastle:bcpkix-jdk18on:jar}"
                      includes="org/*/cert/*.class,org/*/cert/jcajce/,org/*/cms/CMSException.class,org/*/operator/"/>
                <keep from="${org.bouncycastle:bcutil-jdk18on:jar}" includes="org/*/asn1/**/*ObjectIdentifiers.class"/>
                <keep from="${com.google.api.grpc:proto-google-common-protos:jar}" includes="**/google/rpc/*,**/google/type/"/>
                <!-- This jar stays whole. It only gains from the better packing. -->
                <keep from="${org.apache.kafka:kafka-clients:jar}" includes="**"/>
              </target>
            </configuration>
          </execution>
          <!-- The broker needs only Java, so a machine without npm gets an archive without the Node package. -->
          <execution>
            <id>node-package</id>
            <phase>prepare-package</phase>
            <goals>
              <goal>run</goal>
            </goals>
            <configuration>
              <target>
                <delete dir="${project.build.directory}/node"/>
                <mkdir dir="${project.build.directory}/node"/>
                <!-- Ant would print a line of its own for an exit code other than 0. -->
                <exec executable="sh" failifexecutionfails="false" output="${project.build.directory}/node.log">
                  <arg value="-c"/>
                  <arg value='"$0" --pack "$1" || true'/>
                  <arg value="${project.basedir}/../clients/build"/>
                  <arg value="${project.build.directory}/node"/>
                </exec>
              </target>
            </configuration>
          </execution>
          <!-- An incomplete archive does not fail the build, but the build's last line names it. tools/release and deploy/check fail. -->
          <execution>
            <id>check-parts</id>
            <phase>package</phase>
            <goals>
              <goal>run</goal>
            </goals>
            <configuration>
              <target xmlns:unless="ant:unless">
                <exec executable="sh" failifexecutionfails="false" outputproperty="parts.output">
                  <arg value="-c"/>
                  <arg value='"$0" "$1" || true'/>
                  <arg value="${project.basedir}/check-parts"/>
                  <arg value="${project.build.directory}/almadia-${project.version}.tar.gz"/>
                </exec>
                <condition property="parts.verdict" value="${parts.output}"
                           else="THE ARCHIVE IS INCOMPLETE. It lacks the Node package: there is no shell. Install bash, and build again.">
                  <and>
                    <isset property="parts.output"/>
                    <length string="${parts.output}" when="greater" length="0"/>
                  </and>
                </condition>
                <condition property="parts.areAllThere">
                  <equals arg1="${parts.verdict}" arg2="The archive is whole."/>
                </condition>
                <echo level="info" message="${parts.verdict}"/>
                <sequential unless:set="parts.areAllThere">
                  <mkdir dir="${project.build.directory}/tasks"/>
                  <javac srcdir="${project.basedir}/src/build/java" destdir="${project.build.directory}/tasks" fork="true"
                         includeantruntime="false"/>
                  <taskdef name="last-line" classname="LastLine" classpath="${project.build.directory}/tasks"/>
                  <last-line text="${parts.verdict}"/>
                </sequential>
              </target>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <id>macos</id>
      <activation>
        <os>
          <family>mac</family>
        </os>
      </activation>
      <properties>
        <protoc.os>osx</protoc.os>
      </properties>
    </profile>
    <profile>
      <id>aarch64</id>
      <activation>
        <os>
          <arch>aarch64</arch>
        </os>
      </activation>
      <properties>
        <protoc.arch>aarch_64</protoc.arch>
      </properties>
    </profile>
  </profiles>
</project>
