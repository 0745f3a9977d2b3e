<?xml version="1.0" encoding="UTF-8"?>
<assembly xmlns="http://maven.apache.org/ASSEMBLY/2.2.0">
  <id>cli</id>
  <formats>
    <format>tar.gz</format>
  </formats>
  <files>
    <file>
      <source>src/dist/tidemark</source>
      <outputDirectory>bin</outputDirectory>
      <fileMode>0755</fileMode>
    </file>
    <file>
      <source>src/dist/tidemark.cmd</source>
      <outputDirectory>bin</outputDirectory>
      <fileMode>0755</fileMode>
    </file>
  </files>
  <fileSets>
    <!-- The manual and every file that it links to, at their paths in the repository. LinksTest reads this list. -->
    <fileSet>
      <directory>../..</directory>
      <outputDirectory/>
      <includes>
        <include>CHANGELOG.md</include>
        <include>CONTRIBUTING.md</include>
        <include>LICENSE</include>
        <include>README.md</include>
        <include>docs/**</include>
        <include>examples/README.md</include>
        <include>examples/src/main/**</include>
        <include>extras/coordination-postgres/src/main/resources/**/schema.sql</include>
        <include>extras/jdbc/src/main/resources/io/tidemark/jdbc/postgresql.sql</include>
        <include>jmh/*.md</include>
        <include>replication/src/main/resources/tidemark-wire.xml</include>
      </includes>
    </fileSet>
  </fileSets>
  <dependencySets>
    <dependencySet>
      <outputDirectory>lib</outputDirectory>
      <!-- The tool that adds module descriptors leaves a jar readable by its owner only. -->
      <fileMode>0644</fileMode>
      <scope>runtime</scope>
    </dependencySet>
  </dependencySets>
</assembly>
