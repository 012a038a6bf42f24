<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <groupId>example</groupId>
  <artifactId>cities</artifactId>
  <version>1</version>

  <properties>
    <maven.compiler.release>25</maven.compiler.release>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
    <!-- Where `bin/sluice package maven` put the client; your own repository, once you have uploaded it there. -->
    <sluice.repository>file://${project.basedir}/../../dist/target/maven</sluice.repository>
  </properties>

  <repositories>
    <repository><id>sluice</id><url>${sluice.repository}</url></repository>
  </repositories>

  <dependencies>
    <dependency><groupId>dev.sluice</groupId><artifactId>sluice-client</artifactId><version>0.12.0</version></dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin><artifactId>maven-compiler-plugin</artifactId><version>3.16.0</version></plugin>
    </plugins>
  </build>
</project>
