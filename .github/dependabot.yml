version: 2
updates:
  - package-ecosystem: maven
    directory: /
    schedule:
      interval: weekly
    exclude-paths:
      # The oldest supported Agrona and ZooKeeper, and old Kafka clients. The shipped versions are in the root POM.
      - extras/tools/pom.xml
      - testing/kafka-tests/pom.xml
      # The published comparisons name the versions that were measured.
      - jmh/**
    groups:
      compatible:
        update-types: [minor, patch]
    ignore:
      - dependency-name: io.tidemark:*
      # Later versions need a newer JDK than 17, or a newer Maven than 3.8.7.
      - dependency-name: com.google.errorprone:error_prone_core
      - dependency-name: org.codehaus.mojo:license-maven-plugin
      - dependency-name: org.codehaus.mojo:versions-maven-plugin
      - dependency-name: com.puppycrawl.tools:checkstyle
        update-types: [version-update:semver-major]
      # Tidemark compiles against the oldest major version that a host application may have.
      - dependency-name: org.springframework*
        update-types: [version-update:semver-major]
      - dependency-name: org.hibernate*
        update-types: [version-update:semver-major]
      - dependency-name: org.junit*
        update-types: [version-update:semver-major]
      # gRPC determines the major version.
      - dependency-name: com.google.protobuf:*
        update-types: [version-update:semver-major]
  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: monthly
    groups:
      actions:
        patterns: ['*']
