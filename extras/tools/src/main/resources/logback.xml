<?xml version="1.0" encoding="UTF-8"?>
<!-- The command line logs to standard error: WARN for one-shot commands, INFO for a broker. -->
<configuration>
  <statusListener class="ch.qos.logback.core.status.NopStatusListener"/>
  <appender name="stderr" class="ch.qos.logback.core.ConsoleAppender">
    <target>System.err</target>
    <encoder>
      <pattern>%d{yyyy-MM-dd HH:mm:ss.SSS} %-5level %logger{0} [%thread] %msg%n%ex{full}</pattern>
    </encoder>
  </appender>
  <!-- ZooKeeper's client and server are verbose, and Tidemark logs the relevant events itself. -->
  <logger name="org.apache.zookeeper" level="ERROR"/>
  <!-- Logs a stack trace for each failed handshake; Tidemark's error already has the reason. -->
  <logger name="org.apache.zookeeper.ClientCnxnSocketNetty" level="OFF"/>
  <logger name="io.netty" level="WARN"/>
  <logger name="io.grpc.netty.shaded" level="WARN"/>
  <logger name="io.tidemark.shaded" level="WARN"/>
  <!-- At DEBUG, these print the headers of S3 requests, with the access key id and the session token. -->
  <logger name="software.amazon.awssdk" level="WARN"/>
  <logger name="org.apache.hc" level="WARN"/>
  <!-- Simulated brokers report injected faults all the time. They log only in a traced run. -->
  <turboFilter class="ch.qos.logback.classic.turbo.MDCFilter">
    <MDCKey>simulated</MDCKey>
    <Value>true</Value>
    <OnMatch>DENY</OnMatch>
  </turboFilter>
  <root level="${tidemark.log.level:-WARN}">
    <appender-ref ref="stderr"/>
  </root>
</configuration>
