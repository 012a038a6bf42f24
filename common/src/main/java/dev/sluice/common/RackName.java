package dev.sluice.common;

import java.util.regex.Pattern;

/** The syntax of a rack's name. The empty name means that a server has no rack. */
@Internal
public final class RackName {
    public static final String EXPECTED = "up to 64 letters, digits and . _ / - (not starting with -), or empty";

    public static final Pattern PATTERN = Pattern.compile("(?!-)[A-Za-z0-9._/-]{0,64}");

    private RackName() {}
}
