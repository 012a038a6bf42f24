package dev.sluice.meta.image;

import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** Thrown if a file is not a meta image or is corrupt. */
public final class DamagedImageException extends IOException {
    private static final long serialVersionUID = 1L;

    private final String reason;

    DamagedImageException(Path path, String reason, @Nullable Throwable cause) {
        super(path + " is not an intact meta image: " + reason, cause);
        this.reason = reason;
    }

    /** What is wrong, without the path. */
    public String reason() {
        return reason;
    }
}
