<?xml version="1.0" encoding="UTF-8"?>
<!-- .ci/install uses this list to fetch what the jar and the samples need. Each sample is a project of its own. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>example</groupId>
  <artifactId>samples</artifactId>
  <version>1</version>
  <packaging>pom</packaging>
  <modules>
    <module>..</module>
    <module>junit</module>
    <module>spring</module>
    <module>moved</module>
  </modules>
</project>
