package dev.sluice.shell.display;

import dev.sluice.shell.cli.ShellFailure;
import java.time.Duration;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Formats sizes, durations and progress in human-readable form. */
public final class DisplayFormats {
    private static final Pattern TIME = Pattern.compile("([1-9][0-9]{0,6})([mhd])");
    private static final int BAR_WIDTH = 30;

    private DisplayFormats() {}

    /** Formats a size, such as {@code 12.3 MiB}. */
    public static String bytes(long bytes) {
        String[] units = {"B", "KiB", "MiB", "GiB", "TiB"};
        int unit = 0;
        double number = (double) bytes;
        while (number >= 1024 && unit < units.length - 1) {
            number /= 1024;
            unit++;
        }
        return unit == 0
                ? String.format(Locale.ROOT, "%.0f %s", number, units[unit])
                : String.format(Locale.ROOT, "%.1f %s", number, units[unit]);
    }

    /** Formats a duration as {@code 1:02} or {@code 1:02:03}. */
    public static String duration(long seconds) {
        return seconds < 3600
                ? String.format(Locale.ROOT, "%d:%02d", seconds / 60, seconds % 60)
                : String.format(Locale.ROOT, "%d:%02d:%02d", seconds / 3600, seconds / 60 % 60, seconds % 60);
    }

    /** Formats a rate, such as {@code 12.3 MiB/s ETA 1:02}. The ETA is omitted if {@code secondsLeft} is -1. */
    public static String speed(long bytesPerSecond, long secondsLeft) {
        return bytes(bytesPerSecond) + "/s" + (secondsLeft < 0 ? "" : " ETA " + duration(secondsLeft));
    }

    /** Parses a duration such as {@code 90m}, {@code 6h} or {@code 7d}. Throws {@link ShellFailure} for anything else. */
    public static Duration time(String option, String text) {
        Matcher parts = TIME.matcher(text);
        if (!parts.matches()) {
            throw new ShellFailure(
                    option + " " + text + ": expected a number followed by m, h or d, such as 30m, 6h or 7d");
        }
        long number = Long.parseLong(parts.group(1));
        return switch (parts.group(2)) {
            case "m" -> Duration.ofMinutes(number);
            case "h" -> Duration.ofHours(number);
            default -> Duration.ofDays(number);
        };
    }

    /** Formats a duration in the largest unit that divides it evenly. */
    public static String time(Duration time) {
        long minutes = time.toMinutes();
        if (time.toSeconds() % 60 != 0) {
            return time.toSeconds() + "s";
        }
        return minutes % 1440 == 0 ? minutes / 1440 + "d" : minutes % 60 == 0 ? minutes / 60 + "h" : minutes + "m";
    }

    /** Formats a progress bar, such as {@code [###############---------------] 50%}. */
    public static String progress(int percent) {
        return "[" + bar(percent, BAR_WIDTH) + "] " + percent + "%";
    }

    /** Returns a bar that is {@code width} characters wide. */
    static String bar(int percent, int width) {
        int filled = Math.max(0, Math.min(width, percent * width / 100));
        return "#".repeat(filled) + "-".repeat(width - filled);
    }
}
