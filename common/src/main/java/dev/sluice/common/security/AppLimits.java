package dev.sluice.common.security;

import dev.sluice.common.Internal;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The app envs that only operators may change, so that an app's own administrators cannot lift its limits. */
@Internal
public final class AppLimits {
    public static final String QUOTA = "limits.quota_bytes";
    public static final String ROOTS = "limits.store_roots";
    public static final String LOCKED = "limits.locked_envs";
    public static final List<String> ENVS = List.of(QUOTA, ROOTS, LOCKED);

    private static final Pattern SIZE = Pattern.compile("([1-9][0-9]{0,17})|([1-9][0-9]{0,5})([KMGT])");

    private AppLimits() {}

    /** Empty if the app has no valid quota. */
    public static OptionalLong quotaBytes(Map<String, String> envs) {
        Matcher size = SIZE.matcher(envs.getOrDefault(QUOTA, ""));
        if (!size.matches()) {
            return OptionalLong.empty();
        }
        return OptionalLong.of(
                size.group(1) != null
                        ? Long.parseLong(size.group(1))
                        : Long.parseLong(size.group(2)) << (10 * (1 + "KMGT".indexOf(size.group(3)))));
    }

    /** The app's directories in stores, in their given order. */
    public static List<String> roots(Map<String, String> envs) {
        return List.copyOf(AppAccess.list(envs, ROOTS));
    }

    public static boolean isLocked(Map<String, String> envs, String name) {
        return ENVS.contains(name) || AppAccess.list(envs, LOCKED).contains(name);
    }

    /** Gives {@code envs} the limits that are set in {@code current}. An env that is locked while unset is removed. */
    public static void carryOver(Map<String, String> current, Map<String, String> envs) {
        envs.keySet().removeAll(AppAccess.list(current, LOCKED));
        current.forEach((name, value) -> {
            if (isLocked(current, name)) {
                envs.put(name, value);
            }
        });
    }
}
