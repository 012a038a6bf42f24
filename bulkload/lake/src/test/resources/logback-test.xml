<configuration>
  <appender name="OUT" class="ch.qos.logback.core.ConsoleAppender">
    <encoder><pattern>%d{HH:mm:ss.SSS} [%thread] %-5level %logger{30} - %msg%n</pattern></encoder>
  </appender>
  <logger name="dev.sluice" level="DEBUG"/>
  <root level="WARN"><appender-ref ref="OUT"/></root>
</configuration>
