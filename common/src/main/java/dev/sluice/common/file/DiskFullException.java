package dev.sluice.common.file;

import java.io.IOException;

/** A disk space reservation failed, and nothing was reserved. The message gives the sizes. */
public final class DiskFullException extends IOException {
    DiskFullException(String message) {
        super(message);
    }
}
