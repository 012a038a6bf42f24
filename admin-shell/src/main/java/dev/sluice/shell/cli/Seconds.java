package dev.sluice.shell.cli;

import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Converts the value of {@code --timeout}, such as 90, 90s, 30m, 2h or 1d, to seconds. */
public final class Seconds implements ITypeConverter<Long> {
    private static final Pattern TIME = Pattern.compile("([-+]?[0-9]{1,10})([smhd]?)");
    private static final Map<String, Integer> UNITS = Map.of("m", 60, "h", 3600, "d", 86_400);

    @Override
    public Long convert(String text) {
        Matcher parts = TIME.matcher(text);
        if (!parts.matches()) {
            throw new TypeConversionException(
                    "'" + text + "': expected a number followed by s, m, h or d, such as 30m");
        }
        // 68 years, so that a deadline in nanoseconds does not overflow.
        return Math.min(Long.parseLong(parts.group(1)) * UNITS.getOrDefault(parts.group(2), 1), Integer.MAX_VALUE);
    }
}
