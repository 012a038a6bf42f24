<configuration>
  <appender name="OUT" class="ch.qos.logback.core.ConsoleAppender">
    <encoder><pattern>%d{HH:mm:ss.SSS} [%thread] %-5level %logger{30} - %msg%n</pattern></encoder>
  </appender>
  <!-- At DEBUG, the tests of retries log thousands of stack traces. -->
  <root level="INFO"><appender-ref ref="OUT"/></root>
</configuration>
