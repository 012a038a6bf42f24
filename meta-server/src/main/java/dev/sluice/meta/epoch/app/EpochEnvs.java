package dev.sluice.meta.epoch.app;

import dev.sluice.common.data.KeptEpochEnv;
import java.util.Map;
import java.util.stream.Collectors;

/** What the envs of an app say of its epochs. */
public final class EpochEnvs {
    /** An epoch ends every so many milliseconds; 0 or absent: only when somebody asks for it. */
    public static final String INTERVAL = "replica.epoch_interval_ms";

    public static final int INTERVAL_MS_MIN = 100;
    public static final int INTERVAL_MS_MAX = 86_400_000;

    /** At which epoch whoever names none reads: the committed one, or now. */
    public static final String READ = "replica.read_epoch";

    public static final String COMMITTED = "committed";

    /** Epochs that are kept, each as {@code epoch} or {@code epoch@milliseconds since 1970}, until when. */
    public static final String KEPT = "replica.kept_epochs";

    /** Each kept epoch is a full copy of the rows on every member. */
    public static final int KEPT_MAX = 16;

    private EpochEnvs() {}

    /** True if that env has such a value. */
    public static boolean isKeptForm(String value) {
        return KeptEpochEnv.isValid(value);
    }

    /** The value for these; they are kept at that time. */
    static String keptForm(Map<Long, Long> kept) {
        return kept.entrySet().stream()
                .map(each -> each.getValue() == Long.MAX_VALUE
                        ? each.getKey().toString()
                        : each.getKey() + "@" + each.getValue())
                .collect(Collectors.joining(","));
    }

    /** True if the envs ask for epochs or keep some. */
    static boolean usesEpochs(Map<String, String> envs) {
        return intervalMs(envs) > 0
                || readsCommitted(envs)
                || !envs.getOrDefault(KEPT, "").isEmpty();
    }

    static boolean readsCommitted(Map<String, String> envs) {
        return COMMITTED.equals(envs.get(READ));
    }

    /** 0 if epochs end only on demand. */
    public static long intervalMs(Map<String, String> envs) {
        String text = envs.getOrDefault(INTERVAL, "0");
        try {
            long intervalMs = Long.parseLong(text);
            return intervalMs <= 0 ? 0 : Math.max(INTERVAL_MS_MIN, intervalMs);
        } catch (NumberFormatException e) {
            return 0; // of an app that was created with it, where nothing is checked
        }
    }

    /** The epochs that are kept at that time, and until when each is; {@link Long#MAX_VALUE}: until somebody releases it. */
    public static Map<Long, Long> kept(Map<String, String> envs, long wallMs) {
        Map<Long, Long> kept = KeptEpochEnv.parse(envs);
        kept.values().removeIf(untilMs -> untilMs <= wallMs);
        return kept;
    }
}
