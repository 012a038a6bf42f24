package dev.sluice.replica.replication;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class LinkForecastTest {
    @Test
    void theLatestDeliveryAddsAnEighthAndARoundTripOfAtMost200Ms() {
        LinkForecast link = new LinkForecast(1_000, 1_000);

        assertThat(link.latestMs(80, 1_000)).isEqualTo(1_000 + 80 + 10 + 80);
        assertThat(link.latestMs(800, 1_000)).isEqualTo(1_000 + 800 + 100 + 200);
    }
}
