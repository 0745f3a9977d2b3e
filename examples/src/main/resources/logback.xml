<?xml version="1.0" encoding="UTF-8"?>
<configuration>
  <appender name="stderr" class="ch.qos.logback.core.ConsoleAppender">
    <target>System.err</target>
    <encoder>
      <pattern>%level %logger{0} %msg%n</pattern>
    </encoder>
  </appender>
  <!-- ZooKeeper logs an error for each member that stops. -->
  <logger name="org.apache.zookeeper" level="OFF"/>
  <!-- Use INFO to watch the failover. -->
  <root level="ERROR">
    <appender-ref ref="stderr"/>
  </root>
</configuration>
