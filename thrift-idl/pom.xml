<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>dev.sluice</groupId>
    <artifactId>sluice</artifactId>
    <version>0.12.0</version>
  </parent>
  <artifactId>thrift-idl</artifactId>
  <name>Sluice: wire messages</name>

  <properties>
    <maven.compiler.release>${library.release}</maven.compiler.release>
    <thrift.home>${project.build.directory}/thrift-compiler</thrift.home>
    <thrift.source>${project.basedir}/src/main/thrift</thrift.source>
    <thrift.out>${project.build.directory}/generated-sources/thrift</thrift.out>
  </properties>

  <dependencies>
    <dependency><groupId>org.apache.thrift</groupId><artifactId>libthrift</artifactId></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId></dependency>
    <dependency><groupId>org.jspecify</groupId><artifactId>jspecify</artifactId></dependency>
    <dependency><groupId>org.junit.jupiter</groupId><artifactId>junit-jupiter</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.assertj</groupId><artifactId>assertj-core</artifactId><scope>test</scope></dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <artifactId>maven-compiler-plugin</artifactId>
        <configuration>
          <!-- Do not lint generated code: its raw types, missing casts and unused fields come from the Thrift compiler. -->
          <compilerArgs combine.self="override">
            <arg>-Xlint:none</arg>
            <arg>-XDcompilePolicy=simple</arg>
            <arg>--should-stop=ifError=FLOW</arg>
            <arg>${checkers}</arg>
          </compilerArgs>
        </configuration>
      </plugin>
      <plugin>
        <artifactId>maven-dependency-plugin</artifactId>
        <executions>
          <execution>
            <id>unpack-thrift-compiler</id><phase>initialize</phase><goals><goal>unpack</goal></goals>
            <configuration>
              <artifactItems>
                <artifactItem>
                  <groupId>org.apache.iotdb.tools</groupId><artifactId>iotdb-tools-thrift</artifactId>
                  <version>${thrift-compiler.version}</version><classifier>${thrift.classifier}</classifier><type>zip</type>
                </artifactItem>
              </artifactItems>
              <outputDirectory>${thrift.home}</outputDirectory>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <artifactId>maven-antrun-plugin</artifactId>
        <executions>
          <execution>
            <id>generate</id><phase>generate-sources</phase><goals><goal>run</goal></goals>
            <configuration>
              <target>
                <mkdir dir="${thrift.out}"/>
                <apply executable="${thrift.home}/bin/thrift" failonerror="true">
                  <arg value="-I"/><arg value="${thrift.source}"/>
                  <arg value="--gen"/><arg value="java:generated_annotations=suppress,private_members"/>
                  <arg value="-out"/><arg value="${thrift.out}"/>
                  <srcfile/>
                  <!-- base.thrift only names the types whose Java is written by hand. -->
                  <fileset dir="${thrift.source}" includes="**/*.thrift" excludes="base.thrift"/>
                </apply>
              </target>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.codehaus.mojo</groupId><artifactId>build-helper-maven-plugin</artifactId>
        <executions>
          <execution>
            <id>add-generated</id><phase>generate-sources</phase><goals><goal>add-source</goal></goals>
            <configuration><sources><source>${thrift.out}</source></sources></configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile><id>linux-x64</id><activation><os><name>linux</name><arch>amd64</arch></os></activation><properties><thrift.classifier>linux-x86_64</thrift.classifier></properties></profile>
    <profile><id>linux-arm64</id><activation><os><name>linux</name><arch>aarch64</arch></os></activation><properties><thrift.classifier>linux-aarch64</thrift.classifier></properties></profile>
    <profile><id>mac-x64</id><activation><os><name>mac os x</name><arch>x86_64</arch></os></activation><properties><thrift.classifier>mac-x86_64</thrift.classifier></properties></profile>
    <profile><id>mac-arm64</id><activation><os><name>mac os x</name><arch>aarch64</arch></os></activation><properties><thrift.classifier>mac-aarch64</thrift.classifier></properties></profile>
  </profiles>
</project>
