<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>dev.sluice</groupId>
    <artifactId>sluice</artifactId>
    <version>0.12.0</version>
  </parent>
  <artifactId>common</artifactId>
  <name>Sluice: values, config, RPC, commands</name>

  <properties>
    <maven.compiler.release>${library.release}</maven.compiler.release>
  </properties>

  <dependencies>
    <dependency><groupId>dev.sluice</groupId><artifactId>thrift-idl</artifactId></dependency>
    <dependency><groupId>org.apache.thrift</groupId><artifactId>libthrift</artifactId></dependency>
    <dependency><groupId>io.netty</groupId><artifactId>netty-codec-base</artifactId></dependency>
    <dependency><groupId>io.netty</groupId><artifactId>netty-codec-http</artifactId></dependency>
    <dependency><groupId>io.netty</groupId><artifactId>netty-handler</artifactId></dependency>
    <dependency><groupId>io.micrometer</groupId><artifactId>micrometer-registry-prometheus</artifactId></dependency>
    <dependency><groupId>io.netty</groupId><artifactId>netty-transport-classes-epoll</artifactId></dependency>
    <dependency><groupId>com.fasterxml.jackson.core</groupId><artifactId>jackson-databind</artifactId></dependency>
    <dependency><groupId>org.apache.commons</groupId><artifactId>commons-configuration2</artifactId></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId></dependency>
    <dependency><groupId>org.jspecify</groupId><artifactId>jspecify</artifactId></dependency>
    <dependency><groupId>io.netty</groupId><artifactId>netty-transport-native-epoll</artifactId><classifier>linux-x86_64</classifier><scope>runtime</scope></dependency>
    <dependency><groupId>io.netty</groupId><artifactId>netty-transport-native-epoll</artifactId><classifier>linux-aarch_64</classifier><scope>runtime</scope></dependency>
    <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-classic</artifactId><scope>runtime</scope></dependency>
    <dependency><groupId>org.junit.jupiter</groupId><artifactId>junit-jupiter</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.assertj</groupId><artifactId>assertj-core</artifactId><scope>test</scope></dependency>
  </dependencies>

  <build>
    <filters><filter>${project.build.directory}/commit.properties</filter></filters>
    <resources>
      <resource><directory>src/main/filtered</directory><filtering>true</filtering></resource>
    </resources>
    <plugins>
      <plugin>
        <artifactId>maven-antrun-plugin</artifactId>
        <executions>
          <!-- Records the commit that servers report. It is unknown without git or a checkout. -->
          <execution>
            <id>commit</id><phase>initialize</phase><goals><goal>run</goal></goals>
            <configuration>
              <target>
                <exec executable="git" dir="${project.basedir}/.." outputproperty="commit.said" errorproperty="commit.problem" failifexecutionfails="false">
                  <!-- Ignore an unrelated git repository that contains the sources. -->
                  <env key="GIT_CEILING_DIRECTORIES" file="${project.basedir}/../.."/>
                  <env key="GIT_OPTIONAL_LOCKS" value="0"/>
                  <arg line="describe --always --abbrev=40 --exclude=* --dirty"/>
                </exec>
                <condition property="sluice.commit" value="${commit.said}" else="unknown">
                  <matches string="${commit.said}" pattern="^[0-9a-f]{40}(-dirty)?$"/>
                </condition>
                <echo file="${project.build.directory}/commit.properties" message="sluice.commit=${sluice.commit}"/>
              </target>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
