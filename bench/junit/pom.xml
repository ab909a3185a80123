<?xml version="1.0" encoding="UTF-8"?>
<!-- The same JUnit tests with three brokers. bench/junit/measure.ts runs them. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>org.springframework.boot</groupId>
    <artifactId>spring-boot-starter-parent</artifactId>
    <version>4.2.1</version>
    <relativePath/>
  </parent>
  <groupId>example</groupId>
  <artifactId>bench</artifactId>
  <version>1</version>

  <dependencies>
    <dependency>
      <groupId>dev.ottla</groupId>
      <artifactId>ottla</artifactId>
      <version>0.9.0</version>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.springframework.boot</groupId>
      <artifactId>spring-boot-starter-kafka-test</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>
</project>
