package dev.sluice.redis.command;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.sluice.common.config.ConfigException;
import dev.sluice.common.data.Sha256;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.List;

/** The passwords that clients may use. Only their digests are kept, and a comparison takes the same time for any content. */
public final class Passwords {
    /** No password is required. */
    public static final Passwords NONE = new Passwords(List.of());

    private final List<byte[]> digests;

    private Passwords(List<byte[]> digests) {
        this.digests = digests;
    }

    /** Reads one password from each line that is not blank. Throws a {@link ConfigException} if there is none. */
    public static Passwords read(Path file) {
        List<byte[]> digests;
        try {
            digests = Files.readAllLines(file, ISO_8859_1).stream()
                    .filter(line -> !line.isBlank())
                    .map(line -> digest(line.getBytes(ISO_8859_1)))
                    .toList();
        } catch (IOException e) {
            // The message omits the path: it may be a password that was given in its place.
            throw new ConfigException(
                    "cannot read the password file (" + e.getClass().getSimpleName()
                            + "): password_file must name a readable file with one password per line");
        }
        if (digests.isEmpty()) {
            throw new ConfigException("the password file " + file + " is empty: expected one password per line");
        }
        return new Passwords(digests);
    }

    public boolean areRequired() {
        return !digests.isEmpty();
    }

    boolean accept(byte[] password) {
        byte[] given = digest(password);
        boolean isKnown = !areRequired();
        for (byte[] digest : digests) {
            isKnown |= MessageDigest.isEqual(digest, given);
        }
        return isKnown;
    }

    private static byte[] digest(byte[] password) {
        return Sha256.newDigest().digest(password);
    }
}
