package dev.sluice.client;

import dev.sluice.wire.data.CasCheckType;
import java.util.Locale;

/**
 * The condition of a conditional write, evaluated on one row. An expired row counts as missing. The arrays are not copied.
 *
 * <p>Byte comparisons are unsigned and lexicographic, so a prefix sorts first. Integer comparisons parse 64-bit values from text like C's
 * {@code strtoll}: decimal, {@code 0x} hexadecimal or {@code 0} octal. If the row is missing, {@link #missing} and {@link #missingOrEmpty}
 * are the only value checks that pass.
 *
 * @param sortKey the sort key of the checked row, which has the same hash key as the write
 * @param operand what the value is compared with; empty if the type needs no operand
 * @param returnsValue whether the result includes the checked value
 */
@SuppressWarnings("ArrayRecordComponent") // only carries bytes and is never compared
public record Check(byte[] sortKey, CasCheckType type, byte[] operand, boolean returnsValue) {
    private static final byte[] NO_OPERAND = {};

    /** Creates a check of any type that the protocol defines. */
    public static Check of(byte[] sortKey, CasCheckType type, byte[] operand) {
        return new Check(sortKey, type, operand, false);
    }

    /** Always passes. Combine it with {@link #returningValue} to read the row's previous value. */
    public static Check none(byte[] sortKey) {
        return of(sortKey, CasCheckType.CT_NO_CHECK, NO_OPERAND);
    }

    /** Passes if the row does not exist. */
    public static Check missing(byte[] sortKey) {
        return of(sortKey, CasCheckType.CT_VALUE_NOT_EXIST, NO_OPERAND);
    }

    /** Passes if the row does not exist or its value is empty. */
    public static Check missingOrEmpty(byte[] sortKey) {
        return of(sortKey, CasCheckType.CT_VALUE_NOT_EXIST_OR_EMPTY, NO_OPERAND);
    }

    /** Passes if the row exists. */
    public static Check exists(byte[] sortKey) {
        return of(sortKey, CasCheckType.CT_VALUE_EXIST, NO_OPERAND);
    }

    /** Passes if the row has exactly this value. */
    public static Check equalTo(byte[] sortKey, byte[] value) {
        return of(sortKey, CasCheckType.CT_VALUE_BYTES_EQUAL, value);
    }

    /** Returns a copy of this check whose result includes the checked value. */
    public Check returningValue() {
        return new Check(sortKey, type, operand, true);
    }

    @Override
    public String toString() {
        String name = type.name().replace("CT_VALUE_", "").replace("CT_", "").toLowerCase(Locale.ROOT);
        return "'" + EscapedBytes.print(sortKey) + "' " + name
                + (operand.length == 0 ? "" : " '" + EscapedBytes.print(operand) + "'");
    }
}
