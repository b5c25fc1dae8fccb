<?xml version="1.0" encoding="UTF-8"?>
<!-- SPDX-License-Identifier: Apache-2.0 -->
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>dev.almadia</groupId>
    <artifactId>almadia</artifactId>
    <version>0.4.0-SNAPSHOT</version>
  </parent>
  <artifactId>almadia-deploy</artifactId>
  <packaging>pom</packaging>
  <name>Almadia deploy</name>
  <description>The distribution; beside it the container image, the compose file and the systemd unit.</description>

  <dependencies>
    <dependency>
      <groupId>dev.almadia</groupId>
      <artifactId>almadia-cli</artifactId>
    </dependency>
    <dependency>
      <groupId>dev.almadia</groupId>
      <artifactId>almadia-lab</artifactId>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <!-- rocksdbjni carries 15 native libraries, 92 MB, zstd-jni 17, and snappy-java 27; the distribution is for Linux and macOS on
           x86_64 and aarch64. -->
      <plugin>
        <artifactId>maven-antrun-plugin</artifactId>
        <executions>
          <execution>
            <id>trim-natives</id>
            <phase>prepare-package</phase>
            <goals>
              <goal>run</goal>
            </goals>
            <configuration>
              <target>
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
                <basename property="snappy.jar" file="${org.xerial.snappy:snappy-java:jar}"/>
                <zip destfile="${project.build.directory}/trimmed/${snappy.jar}"
                     modificationtime="${project.build.outputTimestamp}" whenempty="fail">
                  <zipfileset src="${org.xerial.snappy:snappy-java:jar}"
                              excludes="**/AIX/,**/FreeBSD/,**/SunOS/,**/Windows/,**/android-*/,**/arm/,**/armv*/,**/loongarch64/,**/ppc*/,**/riscv64/,**/s390x/,**/x86/"/>
                </zip>
              </target>
            </configuration>
          </execution>
        </executions>
      </plugin>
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
    </plugins>
  </build>
</project>
