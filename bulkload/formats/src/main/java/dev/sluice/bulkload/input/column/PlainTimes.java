package dev.sluice.bulkload.input.column;

import java.time.LocalDate;
import java.time.Month;
import java.time.Year;

/** Parses the usual notations of TTLs and expiry times from bytes. {@link ExpiryParser} handles all others, and all errors. */
final class PlainTimes {
    static final long OTHER = -1;

    private static final int DIGITS_MAX = 18;
    private static final int FRACTION_DIGITS_MAX = 9;
    private static final int DATE_TIME_BYTES = "2030-01-31T12:00:00".length();
    private static final int OFFSET_HOURS_MAX = 17;

    private PlainTimes() {}

    /** Parses 1 to 18 digits. */
    static long number(byte[] text, int from, int to) {
        if (to <= from || to - from > DIGITS_MAX) {
            return OTHER;
        }
        long number = 0;
        for (int at = from; at < to; at++) {
            int digit = text[at] - '0';
            if (digit < 0 || digit > 9) {
                return OTHER;
            }
            number = 10 * number + digit;
        }
        return number;
    }

    /** Parses an ISO 8601 time with seconds and an offset into Unix seconds, rounded up. */
    static long instant(byte[] text, int from, int to) {
        int at = from + DATE_TIME_BYTES;
        if (at >= to
                || text[from + 4] != '-'
                || text[from + 7] != '-'
                || (text[from + 10] != 'T' && text[from + 10] != ' ')
                || text[from + 13] != ':'
                || text[from + 16] != ':') {
            return OTHER;
        }
        int year = (int) number(text, from, from + 4);
        int month = twoDigits(text, from + 5, 12);
        int day = twoDigits(text, from + 8, 31);
        int hour = twoDigits(text, from + 11, 23);
        int minute = twoDigits(text, from + 14, 59);
        int second = twoDigits(text, from + 17, 59);
        if ((year | month - 1 | day - 1 | hour | minute | second) < 0
                || day > Month.of(month).length(Year.isLeap(year))) {
            return OTHER;
        }
        long seconds = ((LocalDate.of(year, month, day).toEpochDay() * 24 + hour) * 60 + minute) * 60 + second;
        if (text[at] == '.') {
            int start = ++at;
            while (at < to && at - start < FRACTION_DIGITS_MAX && text[at] >= '0' && text[at] <= '9') {
                at++;
            }
            if (at == start || at == to) {
                return OTHER;
            }
            seconds += Long.signum(number(text, start, at));
        }
        return withOffset(seconds, text, at, to);
    }

    private static long withOffset(long seconds, byte[] text, int from, int to) {
        if (to - from == 1 && text[from] == 'Z') {
            return seconds;
        }
        boolean hasMinutes = to - from == "+01:00".length() && text[from + 3] == ':';
        if ((text[from] != '+' && text[from] != '-') || (!hasMinutes && to - from != "+01".length())) {
            return OTHER;
        }
        int hours = twoDigits(text, from + 1, OFFSET_HOURS_MAX);
        int minutes = hasMinutes ? twoDigits(text, from + 4, 59) : 0;
        long offset = (hours * 60L + minutes) * 60;
        return (hours | minutes) < 0 ? OTHER : text[from] == '+' ? seconds - offset : seconds + offset;
    }

    private static int twoDigits(byte[] text, int at, int maximum) {
        long number = number(text, at, at + 2);
        return (int) (number > maximum ? OTHER : number);
    }
}
