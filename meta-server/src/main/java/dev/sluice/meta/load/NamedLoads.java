package dev.sluice.meta.load;

import dev.sluice.bulkload.load.app.AppLoad;
import dev.sluice.common.ErrorCode;
import dev.sluice.meta.load.LoadStartCheck.Refusal;
import dev.sluice.meta.state.App;
import dev.sluice.meta.state.LoadHistory;
import dev.sluice.meta.state.MetaState;
import dev.sluice.meta.state.RecordedLoad;
import dev.sluice.wire.bulkload.ApprovedLoad;
import dev.sluice.wire.bulkload.BulkLoadStatus;
import dev.sluice.wire.bulkload.LoadMode;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/** The loads that a publish request names by id. Either all are held, and so their apps' latest loads, or all are published. */
final class NamedLoads {
    private final MetaState state;
    private final List<ApprovedLoad> published = new ArrayList<>();
    private final List<ApprovedLoad> held = new ArrayList<>();

    private NamedLoads(MetaState state) {
        this.state = state;
    }

    /** Refuses with the reason why one of the loads cannot be published. */
    static NamedLoads require(MetaState state, List<String> apps, List<Long> loadIds) throws Refusal {
        HoldRules.requireAppCount(apps);
        if (loadIds.size() != apps.size()) {
            throw HoldRules.refusal(
                    ErrorCode.ERR_INVALID_PARAMETERS,
                    "expected one load id for each app, in the same order, found " + loadIds.size() + " for "
                            + String.join(",", apps));
        }
        NamedLoads named = new NamedLoads(state);
        for (int index = 0; index < apps.size(); index++) {
            App app = HoldRules.requireApp(state, apps.get(index));
            named.add(new ApprovedLoad(app.name(), app.id(), loadIds.get(index)));
        }
        if (named.arePublished() && !named.held.isEmpty()) {
            throw HoldRules.refusal(
                    ErrorCode.ERR_INVALID_STATE,
                    name(named.published.get(0)) + " is already published, but " + name(named.held.get(0))
                            + " is not, so they cannot be published at one epoch: name only the held loads");
        }
        return named;
    }

    private void add(ApprovedLoad id) throws Refusal {
        Optional<AppLoad> latest = state.loads().find(id.getAppId());
        AppLoad load = latest.filter(each -> each.loadId() == id.getLoadId())
                .or(() -> LoadHistoryQuery.findPast(state, id.getAppId(), id.getLoadId()))
                .orElse(null);
        String otherHeld = latest.filter(AppLoad::isHolding)
                .map(other -> "; load " + other.loadId() + " is held instead")
                .orElse("");
        if (load == null) {
            throw HoldRules.refusal(
                    ErrorCode.ERR_OBJECT_NOT_FOUND,
                    "app '" + id.getAppName() + "' has no load " + id.getLoadId() + " among its last "
                            + LoadHistory.LOADS_MAX + " (see load_history)" + otherHeld);
        }
        if (load.isHolding()) {
            held.add(id);
        } else if (load.phase().isPublished() || load.phase().status() == BulkLoadStatus.BLS_SUCCEED) {
            published.add(id);
        } else {
            throw HoldRules.refusal(ErrorCode.ERR_INVALID_STATE, name(id) + " " + whyNotHeld(load) + otherHeld);
        }
    }

    private String whyNotHeld(AppLoad load) {
        String reason = state.loadHistoryOf(load.plan().appId())
                .find(load.loadId())
                .map(RecordedLoad::result)
                .map(result -> ": " + result.reason().message())
                .orElse("");
        return switch (load.phase().status()) {
            case BLS_FAILED -> "failed" + reason;
            case BLS_CANCELED -> "was canceled" + reason;
            default -> "was started without --hold, and is published as soon as it is staged";
        };
    }

    boolean arePublished() {
        return !published.isEmpty();
    }

    /** The loads that are published. */
    List<ApprovedLoad> ids() {
        return published;
    }

    /** Says that the loads are published, and what has changed their apps since. */
    String describe() {
        return published.stream()
                .map(id -> name(id) + " is already published" + describeLastChange(id))
                .collect(Collectors.joining("; "));
    }

    private String describeLastChange(ApprovedLoad id) {
        return state.loadHistoryOf(id.getAppId()).loads().stream()
                .filter(load -> load.loadId() > id.getLoadId() && load.hasSucceeded())
                .findFirst()
                .map(load -> ", and " + (load.mode() == LoadMode.ROLLBACK.getValue() ? "rollback " : "load ")
                        + load.loadId() + " has changed the app since")
                .orElse("");
    }

    private static String name(ApprovedLoad id) {
        return "load " + id.getLoadId() + " of app '" + id.getAppName() + "'";
    }
}
