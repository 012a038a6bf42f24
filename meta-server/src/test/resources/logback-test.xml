<configuration>
  <appender name="OUT" class="ch.qos.logback.core.ConsoleAppender">
    <encoder><pattern>%d{HH:mm:ss.SSS} [%thread] %-5level %logger{30} - %msg%n</pattern></encoder>
  </appender>
  <logger name="dev.sluice" level="DEBUG"/>
  <!-- At DEBUG, Ratis prints whole entries. That stalls its threads long enough for a leader to lose its majority. -->
  <root level="INFO"><appender-ref ref="OUT"/></root>
</configuration>
