package dev.sluice.common.text;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class SecretsTest {
    @ParameterizedTest
    @CsvSource({
        "to s3://id:hidden@bucket/a failed, to s3://***@bucket/a failed",
        "s3a://id:hid/d+e@n@bucket/a, s3a://***@bucket/a",
        "s3://id:42/hidden@bucket, s3://***@bucket",
        "/srv/s3:/id:hidden@bucket, /srv/s3:/***@bucket",
        "https://hidden@host:9000/a, https://***@host:9000/a",
        "s3://bucket/a?X-Amz-Signature=hidden&b=c failed, s3://bucket/a?*** failed",
        "secret_key='hid den' a=b, secret_key='***' a=b",
        "{\"password\": \"hidden\"}, {\"password\": \"***\"}",
        "/a?password=hidden, /a?password=***",
        "bucket=b aws_secret_access_key=hid/den region=r, bucket=b aws_secret_access_key=*** region=r"
    })
    void redactsCredentials(String text, String expected) {
        assertThat(Secrets.redact(text)).isEqualTo(expected);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "hdfs://name:8020/user/etl@EXAMPLE.ORG/sets",
                "s3://bucket/users@2026/token=7/part-?.csv",
                "file:/sets@2",
                "s3://bucket/a of 2.1@127.0.0.1:34801",
                "credentials_file=/etc/sluice/aws hash_key=id"
            })
    void keepsOtherText(String text) {
        assertThat(Secrets.areIn(text)).isFalse();
    }
}
