<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>dev.sluice</groupId>
    <artifactId>bulkload</artifactId>
    <version>0.1.0-SNAPSHOT</version>
  </parent>
  <artifactId>bulkload-core</artifactId>
  <name>Sluice: bulk load core</name>

  <properties>
    <test.processes>2</test.processes>
  </properties>

  <dependencies>
    <dependency><groupId>dev.sluice</groupId><artifactId>common</artifactId></dependency>
    <dependency><groupId>org.rocksdb</groupId><artifactId>rocksdbjni</artifactId></dependency>
    <dependency><groupId>com.fasterxml.jackson.core</groupId><artifactId>jackson-databind</artifactId></dependency>
    <dependency><groupId>at.yawk.lz4</groupId><artifactId>lz4-java</artifactId></dependency>
    <dependency><groupId>com.github.luben</groupId><artifactId>zstd-jni</artifactId></dependency>
    <dependency><groupId>org.apache.commons</groupId><artifactId>commons-compress</artifactId></dependency>
    <dependency><groupId>org.tukaani</groupId><artifactId>xz</artifactId></dependency>
    <dependency><groupId>org.hdrhistogram</groupId><artifactId>HdrHistogram</artifactId></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId></dependency>
    <dependency><groupId>org.jspecify</groupId><artifactId>jspecify</artifactId></dependency>
    <dependency><groupId>dev.sluice</groupId><artifactId>common</artifactId><classifier>testing</classifier><scope>test</scope></dependency>
    <dependency><groupId>org.junit.jupiter</groupId><artifactId>junit-jupiter</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.assertj</groupId><artifactId>assertj-core</artifactId><scope>test</scope></dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin><groupId>org.codehaus.mojo</groupId><artifactId>build-helper-maven-plugin</artifactId></plugin>
      <plugin>
        <!-- The artifact for other projects. It is shaded like the client, so that a program can use both. -->
        <artifactId>maven-shade-plugin</artifactId><version>3.6.2</version>
        <executions>
          <execution>
            <phase>package</phase><goals><goal>shade</goal></goals>
            <configuration>
              <outputFile>${project.build.directory}/sluice-filesets-${project.version}.jar</outputFile>
              <createDependencyReducedPom>false</createDependencyReducedPom>
              <minimizeJar>true</minimizeJar>
              <artifactSet>
                <includes>
                  <include>dev.sluice:*</include>
                  <include>org.apache.thrift:libthrift</include>
                </includes>
              </artifactSet>
              <relocations>
                <relocation><pattern>org.apache.thrift</pattern><shadedPattern>dev.sluice.shaded.thrift</shadedPattern></relocation>
              </relocations>
              <filters>
                <filter>
                  <artifact>dev.sluice:*</artifact>
                  <excludes><exclude>META-INF/maven/**</exclude><exclude>**/*.properties</exclude></excludes>
                </filter>
                <filter>
                  <!-- Otherwise unused packages would remain with only their package-info. -->
                  <artifact>dev.sluice:common</artifact>
                  <excludes><exclude>**/package-info.class</exclude></excludes>
                </filter>
                <filter>
                  <artifact>org.apache.thrift:libthrift</artifact>
                  <excludes><exclude>META-INF/MANIFEST.MF</exclude><exclude>META-INF/maven/**</exclude></excludes>
                </filter>
              </filters>
              <transformers>
                <transformer implementation="org.apache.maven.plugins.shade.resource.ManifestResourceTransformer">
                  <manifestEntries><Automatic-Module-Name>dev.sluice.filesets</Automatic-Module-Name></manifestEntries>
                </transformer>
              </transformers>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
