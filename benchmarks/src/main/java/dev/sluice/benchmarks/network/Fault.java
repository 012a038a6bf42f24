package dev.sluice.benchmarks.network;

import java.util.List;
import java.util.Locale;

/** A fault of one machine, or of its link to a peer. Clients reach every machine throughout. */
enum Fault {
    NONE,
    /** Cut off for two seconds. */
    BLIP,
    CUT,
    LINK,
    /** Like {@link #LINK}, but nobody writes until the load has ended. */
    LINK_IDLE,
    /** Every link loses 5 % of its packets. */
    LOSS_ALL,
    LOSS_5,
    LOSS_25,
    FLAP,
    /** Passes no packet above 1,400 bytes. */
    LARGE,
    /** Receives no such packet, and another app is created. */
    LARGE_IN,
    /** Loses 40 %, and is cut off after 14 s. */
    LOSS_CUT,
    /** Sends no large packet, and is killed after 8 s. */
    LARGE_KILL,
    KILL,
    /** Every machine sends at most 20 Mbit/s, and a {@link WriteBurst} begins. */
    BURST;

    private static final String IS_LARGE = " ip length > 1400";

    /** Returns nftables expressions for the packets that are dropped at this time after the fault began. */
    List<String> drops(long atMs, String machine, String peer, String third) {
        String others = "{ " + peer + ", " + third + " }";
        String all = "{ " + machine + ", " + peer + ", " + third + " }";
        List<String> cut = between(machine, others, "");
        return switch (this) {
            case NONE, BURST -> List.of();
            case BLIP -> atMs < 2_000 ? cut : List.of();
            case CUT, KILL -> cut;
            case LINK, LINK_IDLE -> between(machine, peer, "");
            case LOSS_ALL -> List.of(path(all, all) + percent(5));
            case LOSS_5 -> between(machine, others, percent(5));
            case LOSS_25 -> between(machine, others, percent(25));
            case FLAP -> atMs / 3_500 % 2 == 0 ? cut : List.of();
            case LARGE -> between(machine, others, IS_LARGE);
            case LARGE_IN -> List.of(path(others, machine) + IS_LARGE);
            case LOSS_CUT -> atMs < 14_000 ? between(machine, others, percent(40)) : cut;
            case LARGE_KILL -> isDead(atMs) ? cut : List.of(path(machine, others) + IS_LARGE);
        };
    }

    boolean isDead(long atMs) {
        return this == KILL || (this == LARGE_KILL && atMs >= 8_000);
    }

    /** False if it makes no difference which machine has the fault. */
    boolean hasPlace() {
        return this != NONE && this != LOSS_ALL && this != BURST;
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    private static List<String> between(String one, String other, String condition) {
        return List.of(path(one, other) + condition, path(other, one) + condition);
    }

    private static String path(String from, String to) {
        return "ip saddr " + from + " ip daddr " + to;
    }

    private static String percent(int share) {
        return " numgen random mod 100 < " + share;
    }
}
