package dev.sluice.shell.commands.app;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Map;
import org.junit.jupiter.api.Test;

class EnvListTest {
    @Test
    void aValueMayContainCommas() {
        assertThat(new EnvList.Converter()
                        .convert("a=x,y,b=,c=\"p,q=r\",d=1=2,e=3:00,21:30")
                        .envs())
                .isEqualTo(Map.of("a", "x,y", "b", "", "c", "p,q=r", "d", "1=2", "e", "3:00,21:30"));
    }

    @Test
    void aListBeginsWithAnEnv() {
        assertThatThrownBy(() -> new EnvList.Converter().convert("x,a=1"))
                .hasMessageContaining("expected <key>=<value>");
    }
}
