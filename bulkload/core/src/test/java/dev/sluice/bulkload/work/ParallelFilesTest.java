package dev.sluice.bulkload.work;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

final class ParallelFilesTest {
    @Test
    void anErrorInOneActionFailsTheCall() {
        OutOfMemoryError error = new OutOfMemoryError("Java heap space");

        assertThatThrownBy(() -> ParallelFiles.forEach(List.of(0, 1, 2), partition -> {
                    if (partition == 1) {
                        throw error;
                    }
                }))
                .isInstanceOf(IOException.class)
                .hasCause(error);
    }
}
