package dev.sluice.meta.epoch;

import dev.sluice.common.ErrorCode;
import dev.sluice.common.rpc.AdminRpcs;
import dev.sluice.common.rpc.Wire;
import dev.sluice.common.time.EventLoop;
import dev.sluice.meta.leader.Command;
import dev.sluice.meta.leader.Decision;
import dev.sluice.meta.leader.LeaderGate;
import dev.sluice.meta.leader.MetaLeader;
import dev.sluice.meta.state.App;
import dev.sluice.meta.state.AppRecord.AppEnvsChanged;
import dev.sluice.meta.state.MetaState;
import dev.sluice.wire.admin.AppEpochInfo;
import dev.sluice.wire.admin.KeepEpochRequest;
import dev.sluice.wire.admin.KeepEpochResponse;
import dev.sluice.wire.admin.MarkEpochRequest;
import dev.sluice.wire.admin.MarkEpochResponse;
import dev.sluice.wire.admin.QueryEpochsRequest;
import dev.sluice.wire.admin.QueryEpochsResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** What administrators and readers ask of epochs. */
public final class EpochHandlers {
    private static final long MARK_MS_MAX = 5_000;
    /** In the year 33658: for ever. */
    private static final long FOREVER_MS = 1_000_000_000_000_000L;

    private final MetaLeader leader;
    private final EventLoop loop;
    private final EpochDriver driver;

    public EpochHandlers(MetaLeader leader, EventLoop loop, EpochDriver driver) {
        this.leader = leader;
        this.loop = loop;
        this.driver = driver;
    }

    /** Adds the handlers to a server's table. */
    public void register(LeaderGate gate) {
        gate.begin(AdminRpcs.MARK_EPOCH, this::mark, error -> marked(error, ""))
                .write(AdminRpcs.KEEP_EPOCH, this::keep, error -> kept(error, ""))
                .look(AdminRpcs.QUERY_EPOCHS, this::query, error -> queried(error, ""));
    }

    private static MarkEpochResponse marked(ErrorCode error, String hint) {
        return new MarkEpochResponse().setErr(Wire.error(error)).setHint(hint);
    }

    private static KeepEpochResponse kept(ErrorCode error, String hint) {
        return new KeepEpochResponse().setErr(Wire.error(error)).setHint(hint);
    }

    private static QueryEpochsResponse queried(ErrorCode error, String hint) {
        return new QueryEpochsResponse().setErr(Wire.error(error)).setHint(hint);
    }

    private CompletableFuture<MarkEpochResponse> mark(MarkEpochRequest request) {
        CompletableFuture<MarkEpochResponse> answer = new CompletableFuture<>();
        loop.execute(() -> {
            MetaState state = leader.state();
            List<String> names = names(request.getAppNames());
            MarkEpochResponse refusal = refusal(state, names);
            if (refusal != null) {
                answer.complete(refusal);
                return;
            }
            Set<Integer> apps = ids(state, names);
            var unused = driver.mark(apps, MARK_MS_MAX)
                    .thenAccept(epoch -> answer.complete(
                            epoch > 0
                                    ? marked(ErrorCode.ERR_OK, "").setEpoch(epoch)
                                    : marked(ErrorCode.ERR_TIMEOUT, behind(leader.state(), apps))));
        });
        return answer;
    }

    private static @Nullable MarkEpochResponse refusal(MetaState state, List<String> names) {
        if (names.isEmpty()) {
            return marked(ErrorCode.ERR_INVALID_PARAMETERS, "no app is named");
        }
        if (state.format() < EpochDriver.SINCE) {
            return marked(
                    ErrorCode.ERR_INVALID_STATE,
                    "the cluster writes format version " + state.format() + ", epochs began with " + EpochDriver.SINCE
                            + ": cluster_info says what it waits for");
        }
        for (String name : names) {
            Optional<App> app = state.findApp(name);
            if (app.isEmpty()) {
                return marked(ErrorCode.ERR_APP_NOT_EXIST, "there is no app '" + name + "'");
            }
            boolean isPublishing = EpochDriver.isPublishing(state, app.get().id());
            if (isPublishing) {
                return marked(
                        ErrorCode.ERR_INVALID_STATE,
                        "app '" + name
                                + "' publishes a load, which ends an epoch by itself: the command 'epochs' shows it");
            }
        }
        return null;
    }

    private String behind(MetaState state, Set<Integer> apps) {
        List<String> found = new ArrayList<>();
        for (int appId : apps) {
            driver.find(appId)
                    .map(AppEpochs::behind)
                    .filter(partitions -> !partitions.isEmpty())
                    .ifPresent(partitions -> found.add("partitions " + partitions + " of app '"
                            + state.requireApp(appId).name() + "' have not ended it yet"));
        }
        return found.isEmpty() ? "the meta leader changed meanwhile: ask again" : String.join("; ", found);
    }

    private Command<KeepEpochResponse> keep(KeepEpochRequest request) {
        return (state, wallMs) -> {
            String name = Objects.requireNonNullElse(request.getAppName(), "");
            App app = state.findApp(name).orElse(null);
            if (app == null) {
                return Decision.reply(kept(ErrorCode.ERR_APP_NOT_EXIST, "there is no app '" + name + "'"));
            }
            long agreedMs = leader.clock().lastAgreedMs();
            Map<Long, Long> kept = EpochEnvs.kept(app.envs(), agreedMs);
            boolean isReadable = kept.containsKey(request.getEpoch())
                    || driver.find(app.id())
                            .filter(epochs -> epochs.readable(loop.nowMs()).contains(request.getEpoch()))
                            .isPresent();
            if (request.getUntilMs() <= agreedMs) {
                kept.remove(request.getEpoch());
            } else if (!isReadable) {
                return Decision.reply(kept(
                        ErrorCode.ERR_OBJECT_NOT_FOUND,
                        "epoch " + request.getEpoch() + " of app '" + app.name()
                                + "' is none that was committed lately: 'epochs " + app.name() + "' has the newest"));
            } else {
                kept.put(
                        request.getEpoch(), request.getUntilMs() >= FOREVER_MS ? Long.MAX_VALUE : request.getUntilMs());
            }
            if (kept.size() > EpochEnvs.KEPT_MAX) {
                return Decision.reply(kept(
                        ErrorCode.ERR_CAPACITY_EXCEEDED,
                        "app '" + app.name() + "' keeps " + EpochEnvs.KEPT_MAX
                                + " epochs, the most there can be: release one"));
            }
            SortedMap<String, String> set = new TreeMap<>();
            set.put(EpochEnvs.KEPT, EpochEnvs.keptForm(kept));
            return Decision.record(kept(ErrorCode.ERR_OK, ""), new AppEnvsChanged(app.id(), set, List.of()));
        };
    }

    private QueryEpochsResponse query(MetaState state, QueryEpochsRequest request) {
        List<String> names = names(request.getAppNames());
        if (names.isEmpty()) {
            names = state.apps().stream()
                    .filter(App::isAvailable)
                    .map(App::name)
                    .toList();
        }
        List<AppEpochInfo> infos = new ArrayList<>();
        for (String name : names) {
            App app = state.findApp(name).orElse(null);
            if (app == null) {
                return queried(ErrorCode.ERR_APP_NOT_EXIST, "there is no app '" + name + "'");
            }
            AppEpochInfo info = new AppEpochInfo()
                    .setAppName(name)
                    .setIntervalMs(EpochEnvs.intervalMs(app.envs()))
                    .setKept(EpochEnvs.kept(app.envs(), leader.clock().lastAgreedMs()));
            driver.find(app.id())
                    .ifPresent(epochs -> info.setCommitted(epochs.committed())
                            .setWanted(epochs.wanted())
                            .setBehind(epochs.behind()));
            infos.add(info);
        }
        return queried(ErrorCode.ERR_OK, "")
                .setApps(infos)
                .setCommon(driver.common(ids(state, names)).orElse(0L));
    }

    private static List<String> names(@Nullable List<String> names) {
        return names == null ? List.of() : names.stream().distinct().toList();
    }

    private static Set<Integer> ids(MetaState state, List<String> names) {
        Set<Integer> ids = new TreeSet<>();
        names.forEach(name -> state.findApp(name).ifPresent(app -> ids.add(app.id())));
        return ids;
    }
}
