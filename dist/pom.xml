<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>dev.sluice</groupId>
    <artifactId>sluice</artifactId>
    <version>0.1.0-SNAPSHOT</version>
  </parent>
  <artifactId>dist</artifactId>
  <name>Sluice: launcher and onebox</name>

  <dependencies>
    <dependency><groupId>dev.sluice</groupId><artifactId>meta-server</artifactId></dependency>
    <dependency><groupId>dev.sluice</groupId><artifactId>replica-server</artifactId></dependency>
    <dependency><groupId>dev.sluice</groupId><artifactId>admin-shell</artifactId></dependency>
    <dependency><groupId>dev.sluice</groupId><artifactId>client</artifactId></dependency>
    <dependency><groupId>dev.sluice</groupId><artifactId>bulkload-core</artifactId></dependency>
    <dependency><groupId>dev.sluice</groupId><artifactId>common</artifactId></dependency>
    <dependency><groupId>info.picocli</groupId><artifactId>picocli</artifactId></dependency>
    <dependency><groupId>com.fasterxml.jackson.core</groupId><artifactId>jackson-databind</artifactId></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId></dependency>
    <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-classic</artifactId></dependency>
    <dependency><groupId>org.jspecify</groupId><artifactId>jspecify</artifactId></dependency>
    <dependency><groupId>org.junit.jupiter</groupId><artifactId>junit-jupiter</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.assertj</groupId><artifactId>assertj-core</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.awaitility</groupId><artifactId>awaitility</artifactId><scope>test</scope></dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <artifactId>maven-dependency-plugin</artifactId>
        <executions>
          <execution>
            <id>class-path</id><phase>package</phase><goals><goal>copy-dependencies</goal></goals>
            <configuration>
              <includeScope>runtime</includeScope>
              <outputDirectory>${project.build.directory}/lib</outputDirectory>
              <overWriteSnapshots>true</overWriteSnapshots>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <artifactId>maven-antrun-plugin</artifactId>
        <executions>
          <!-- An earlier build may have left other versions of the same libraries. -->
          <execution>
            <id>no-old-jars</id><phase>prepare-package</phase><goals><goal>run</goal></goals>
            <configuration>
              <target><delete dir="${project.build.directory}/lib"/></target>
            </configuration>
          </execution>
          <execution>
            <id>own-jar</id><phase>package</phase><goals><goal>run</goal></goals>
            <configuration>
              <target>
                <copy file="${project.build.directory}/${project.build.finalName}.jar" todir="${project.build.directory}/lib" failonerror="false"/>
              </target>
            </configuration>
          </execution>
          <!-- Each start would unpack one of these. The launcher says where they are. -->
          <execution>
            <id>native-libraries</id><phase>package</phase><goals><goal>run</goal></goals>
            <configuration>
              <target>
                <unzip src="${project.build.directory}/lib/rocksdbjni-${rocksdb.version}.jar" dest="${project.build.directory}/lib/native">
                  <patternset includes="librocksdbjni-linux64.so,librocksdbjni-linux-aarch64.so"/>
                </unzip>
              </target>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <!-- Called by name, when `sluice package` has made the archive that is installed. -->
        <groupId>org.vafer</groupId><artifactId>jdeb</artifactId><version>1.15</version>
        <executions>
          <execution>
            <id>deb</id><phase>none</phase><goals><goal>jdeb</goal></goals>
            <configuration>
              <deb>${project.build.directory}/sluice-${project.version}.deb</deb>
              <controlDir>${project.basedir}/src/deb/control</controlDir>
              <attach>false</attach>
              <dataSet>
                <data>
                  <type>archive</type>
                  <src>${project.build.directory}/sluice-${project.version}.tar.gz</src>
                  <mapper><type>perm</type><strip>1</strip><prefix>/usr/share/sluice</prefix></mapper>
                </data>
                <data>
                  <type>link</type><symlink>true</symlink>
                  <linkName>/usr/bin/sluice</linkName><linkTarget>/usr/share/sluice/bin/sluice</linkTarget>
                </data>
                <data>
                  <type>file</type><src>${project.basedir}/../LICENSE</src><dst>/usr/share/doc/sluice/copyright</dst>
                  <mapper><type>perm</type><filemode>644</filemode></mapper>
                </data>
                <data>
                  <type>directory</type><conffile>true</conffile>
                  <src>${project.basedir}/src/deb/etc</src>
                  <mapper><type>perm</type><prefix>/etc/sluice</prefix><filemode>644</filemode></mapper>
                </data>
                <data>
                  <type>directory</type>
                  <src>${project.basedir}/src/deb/systemd</src>
                  <mapper><type>perm</type><prefix>/usr/lib/systemd/system</prefix><filemode>644</filemode></mapper>
                </data>
              </dataSet>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
