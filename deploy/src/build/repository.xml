<?xml version="1.0" encoding="UTF-8"?>
<!-- SPDX-License-Identifier: Apache-2.0 -->
<!-- Writes the archive's Maven repository from the jars of this build. Maven's deploy plugin would refuse an offline build. -->
<project default="write" xmlns:if="ant:if">
  <tstamp>
    <format property="now" pattern="yyyyMMddHHmmss" timezone="UTC"/>
    <format property="snapshot.time" pattern="yyyyMMdd.HHmmss" timezone="UTC"/>
  </tstamp>
  <condition property="is.snapshot">
    <matches string="${version}" pattern="-SNAPSHOT$"/>
  </condition>
  <!-- The files of a snapshot have the build's time in their names. Otherwise Maven would never replace its local copy. -->
  <loadresource property="file.version">
    <string value="${version}"/>
    <filterchain>
      <replacestring from="SNAPSHOT" to="${snapshot.time}-1"/>
    </filterchain>
  </loadresource>
  <property name="group" value="${repository}/dev/almadia"/>

  <macrodef name="pom">
    <attribute name="name"/>
    <attribute name="module"/>
    <sequential>
      <copy file="../@{module}/pom.xml" tofile="${group}/@{name}/${version}/@{name}-${file.version}.pom"/>
      <echoxml file="${group}/@{name}/maven-metadata.xml">
        <metadata>
          <groupId>dev.almadia</groupId>
          <artifactId>@{name}</artifactId>
          <versioning>
            <versions>
              <version>${version}</version>
            </versions>
          </versioning>
        </metadata>
      </echoxml>
      <echoxml file="${group}/@{name}/${version}/maven-metadata.xml" if:set="is.snapshot">
        <metadata>
          <groupId>dev.almadia</groupId>
          <artifactId>@{name}</artifactId>
          <version>${version}</version>
          <versioning>
            <snapshot>
              <timestamp>${snapshot.time}</timestamp>
              <buildNumber>1</buildNumber>
            </snapshot>
            <lastUpdated>${now}</lastUpdated>
          </versioning>
        </metadata>
      </echoxml>
    </sequential>
  </macrodef>

  <macrodef name="add-jar">
    <attribute name="name"/>
    <attribute name="module"/>
    <attribute name="suffix" default=""/>
    <sequential>
      <copy file="../@{module}/target/@{name}-${version}@{suffix}.jar"
            tofile="${group}/@{name}/${version}/@{name}-${file.version}@{suffix}.jar"/>
    </sequential>
  </macrodef>

  <macrodef name="library">
    <attribute name="name"/>
    <attribute name="module"/>
    <attribute name="javadoc" default="true"/>
    <sequential>
      <pom name="@{name}" module="@{module}"/>
      <add-jar name="@{name}" module="@{module}"/>
      <add-jar name="@{name}" module="@{module}" suffix="-sources"/>
      <add-jar name="@{name}" module="@{module}" suffix="-javadoc" if:true="@{javadoc}"/>
    </sequential>
  </macrodef>

  <target name="write">
    <delete dir="${repository}"/>
    <pom name="almadia" module="."/>
    <library name="almadia-proto" module="proto" javadoc="false"/>
    <library name="almadia-codec" module="codec" javadoc="false"/>
    <library name="almadia-client" module="clients/java"/>
    <library name="almadia-testkit" module="clients/testkit"/>
    <library name="almadia-spring-boot-starter" module="clients/spring"/>
    <checksum algorithm="SHA-1" fileext=".sha1">
      <fileset dir="${repository}"/>
    </checksum>
  </target>
</project>
