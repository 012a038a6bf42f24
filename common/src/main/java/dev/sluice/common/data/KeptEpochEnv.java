package dev.sluice.common.data;

import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;

/** The env by which meta servers and replica servers know which epochs of an app are kept. */
public final class KeptEpochEnv {
    /** Its value lists epochs, each as {@code epoch} or as {@code epoch@milliseconds since 1970} until which it is kept. */
    public static final String NAME = "replica.kept_epochs";

    private static final Pattern FORM = Pattern.compile("(\\d{1,18}(@\\d{1,18})?(,\\d{1,18}(@\\d{1,18})?){0,15})?");

    private KeptEpochEnv() {}

    /** True if the env may have that value. */
    public static boolean isValid(String value) {
        return FORM.matcher(value).matches();
    }

    /** The listed epochs, and until when each is kept; {@link Long#MAX_VALUE}: until it is released. An invalid value lists none. */
    public static Map<Long, Long> parse(Map<String, String> envs) {
        Map<Long, Long> kept = new TreeMap<>();
        String value = envs.getOrDefault(NAME, "");
        if (!value.isEmpty() && isValid(value)) {
            for (String entry : value.split(",", -1)) {
                String[] parts = entry.split("@", -1);
                kept.put(Long.parseLong(parts[0]), parts.length == 1 ? Long.MAX_VALUE : Long.parseLong(parts[1]));
            }
        }
        return kept;
    }
}
