package dev.sluice.meta.state;

import dev.sluice.bulkload.load.LoadSource;
import dev.sluice.bulkload.load.app.AppLoad;
import dev.sluice.bulkload.load.app.Loads;
import dev.sluice.common.Gpid;
import dev.sluice.common.HostPort;
import dev.sluice.common.rpc.Formats;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.pcollections.PSortedMap;
import org.pcollections.TreePMap;

/**
 * All that the meta group has agreed on, as a value that never changes.
 *
 * <p>Replaying a record gives the next state and leaves this one as it is, so a reference is a snapshot, and a state made by
 * trying something out is simply dropped. A change costs the logarithm of the size of the map that it touches.
 *
 * <p>The digest is the sum of the hashes of all parts, kept on the way: two members at the same index of the journal have
 * the same one.
 *
 * <p>Every change of a configuration goes through {@link #withPartition}.
 */
public final class MetaState {
    /** The state before the first record. */
    public static final MetaState EMPTY = new StateDraft(
                    "",
                    FunctionLevel.STEADY,
                    TreePMap.empty(),
                    TreePMap.empty(),
                    TreePMap.empty(),
                    TreePMap.empty(),
                    0,
                    FormerApps.NONE,
                    Loads.NONE,
                    TreePMap.empty(),
                    TreePMap.empty(),
                    Formats.FIRST,
                    MetaImages.NONE,
                    0)
            .done();

    private final String clusterId;
    private final FunctionLevel functionLevel;
    private final PSortedMap<Integer, App> apps;
    private final PSortedMap<String, Integer> appIdsByName;
    private final PSortedMap<Gpid, Partition> partitions;
    private final PSortedMap<HostPort, Node> nodes;
    private final int lastAppId;
    private final FormerApps formerApps;
    private final Loads loads;
    private final PSortedMap<Integer, CheckpointRun> saves;
    private final PSortedMap<Integer, AppCheckpoints> appCheckpoints;
    private final int format;
    private final MetaImages checkpoints;
    private final long digest;

    MetaState(StateDraft draft) {
        clusterId = draft.clusterId;
        functionLevel = draft.functionLevel;
        apps = draft.apps;
        appIdsByName = draft.appIdsByName;
        partitions = draft.partitions;
        nodes = draft.nodes;
        lastAppId = draft.lastAppId;
        formerApps = draft.formerApps;
        loads = draft.loads;
        saves = draft.saves;
        appCheckpoints = draft.appCheckpoints;
        format = draft.format;
        checkpoints = draft.checkpoints;
        digest = draft.digest;
    }

    /** The same state, to make the next one from. */
    StateDraft draft() {
        return new StateDraft(
                clusterId,
                functionLevel,
                apps,
                appIdsByName,
                partitions,
                nodes,
                lastAppId,
                formerApps,
                loads,
                saves,
                appCheckpoints,
                format,
                checkpoints,
                digest);
    }

    /** Returns the state after these records. */
    public MetaState replay(List<MetaRecord> records) {
        MetaState next = this;
        for (MetaRecord record : records) {
            next = record.replayOn(next);
        }
        return next;
    }

    /**
     * Returns the state after a committed entry. One that was decided in another term than the journal gave it was decided
     * on a state that was not the latest, and changes nothing.
     */
    public MetaState replay(JournalEntry entry, long journalTerm) {
        return entry.term() == journalTerm ? replay(entry.records()) : this;
    }

    /** Empty before the group's first start is recorded. */
    public String clusterId() {
        return clusterId;
    }

    public FunctionLevel functionLevel() {
        return functionLevel;
    }

    /** By id, with those that were dropped and have not expired. */
    public Collection<App> apps() {
        return apps.values();
    }

    public Optional<App> findApp(int appId) {
        return Optional.ofNullable(apps.get(appId));
    }

    /** Finds an app that is not dropped. */
    public Optional<App> findApp(String name) {
        Integer id = appIdsByName.get(name);
        return id == null ? Optional.empty() : findApp(id);
    }

    /** Throws if there is no app of that id. */
    public App requireApp(int appId) {
        return require(apps.get(appId), "app " + appId);
    }

    /** The highest id that was ever given. */
    public int lastAppId() {
        return lastAppId;
    }

    /** True if there was an app of that id, and a record says that it is gone for good. */
    public boolean isExpired(int appId) {
        return appId <= lastAppId && !apps.containsKey(appId) && !formerApps.mayBeLeft(appId);
    }

    /** By gpid, with those of dropped apps. */
    public Collection<Partition> partitions() {
        return partitions.values();
    }

    /** True if neither an app nor a configuration has changed between the two; false may also mean that one was changed back. */
    @SuppressWarnings("ReferenceEquality") // a different map with the same content only costs whoever asks some work
    public boolean hasPartitionsOf(MetaState other) {
        return apps == other.apps && partitions == other.partitions;
    }

    public Optional<Partition> findPartition(Gpid gpid) {
        return Optional.ofNullable(partitions.get(gpid));
    }

    /** Throws if there is no such partition. */
    public Partition requirePartition(Gpid gpid) {
        Partition partition = partitions.get(gpid);
        if (partition == null) {
            throw new IllegalArgumentException("there is no partition " + gpid);
        }
        return partition;
    }

    /** By index; empty for an app that is not there. */
    public List<Partition> partitionsOf(int appId) {
        return List.copyOf(
                partitions.subMap(new Gpid(appId, 0), new Gpid(appId + 1, 0)).values());
    }

    /** By address: every replica server that ever registered. */
    public Collection<Node> nodes() {
        return nodes.values();
    }

    public Optional<Node> findNode(HostPort address) {
        return Optional.ofNullable(nodes.get(address));
    }

    /** The last load of each app, under way or ended. */
    public Loads loads() {
        return loads;
    }

    /** The last save of each app, under way or ended. */
    public Collection<CheckpointRun> saves() {
        return saves.values();
    }

    public Optional<CheckpointRun> findSave(int appId) {
        return Optional.ofNullable(saves.get(appId));
    }

    /** Of each app that has some, or a schedule for them. */
    public Collection<AppCheckpoints> appCheckpoints() {
        return appCheckpoints.values();
    }

    /** Those that are remembered of an app, maybe none. */
    public AppCheckpoints checkpointsOf(int appId) {
        return appCheckpoints.getOrDefault(appId, AppCheckpoints.none(appId));
    }

    /** True if that set is a checkpoint whose files are being deleted. */
    public boolean isGivenUp(LoadSource source) {
        return appCheckpoints().stream()
                .flatMap(ofApp -> ofApp.made().stream())
                .anyMatch(checkpoint -> checkpoint.isGivenUp() && checkpoint.isReadBy(source));
    }

    /** The format version that the cluster writes. */
    public int format() {
        return format;
    }

    /** Equal for equal states. */
    public long digest() {
        return digest;
    }

    /** What the group knows of the images of its state. */
    public MetaImages checkpoints() {
        return checkpoints;
    }

    /** The ids of apps that a lost journal gave. */
    FormerApps formerApps() {
        return formerApps;
    }

    MetaState withClusterId(String id) {
        StateDraft next = draft();
        next.clusterId = id;
        next.moveDigest("cluster", clusterId, id);
        return next.done();
    }

    MetaState withFunctionLevel(FunctionLevel level) {
        StateDraft next = draft();
        next.functionLevel = level;
        next.moveDigest("level", functionLevel, level);
        return next.done();
    }

    MetaState withFormat(int raised) {
        StateDraft next = draft();
        next.format = raised;
        // The first has no part: a state that never had another has the digest that it had before there were versions.
        next.moveDigest("format", format == Formats.FIRST ? null : format, raised == Formats.FIRST ? null : raised);
        return next.done();
    }

    MetaState withCheckpoints(MetaImages changed) {
        StateDraft next = draft();
        next.checkpoints = changed;
        next.moveDigest(
                "checkpoints",
                checkpoints.equals(MetaImages.NONE) ? null : checkpoints,
                changed.equals(MetaImages.NONE) ? null : changed);
        return next.done();
    }

    /** The apps that are here were rebuilt after the loss of a meta group, which gave ids up to that one. */
    MetaState withFormerApps(int lastId) {
        if (lastId < lastAppId) {
            throw new IllegalArgumentException("app id " + lastAppId + " was given, which is above " + lastId);
        }
        return withLastAppId(lastId).withFormerApps(new FormerApps(lastId, apps.keySet()));
    }

    MetaState withFormerApps(FormerApps former) {
        StateDraft next = draft();
        next.formerApps = former;
        next.moveDigest(
                "formerApps",
                formerApps.equals(FormerApps.NONE) ? null : formerApps,
                former.equals(FormerApps.NONE) ? null : former);
        return next.done();
    }

    MetaState withLastAppId(int lastId) {
        StateDraft next = draft();
        next.lastAppId = lastId;
        next.moveDigest("lastAppId", lastAppId, lastId);
        return next.done();
    }

    MetaState withNewApp(App app) {
        if (app.id() <= lastAppId) {
            throw new IllegalArgumentException(
                    "app id " + app.id() + " was given before: the last one is " + lastAppId);
        }
        return withLastAppId(app.id()).withApp(app);
    }

    MetaState withApp(App app) {
        App before = apps.get(app.id());
        StateDraft next = draft();
        if (before != null && before.isAvailable()) {
            next.appIdsByName = next.appIdsByName.minus(before.name());
        }
        if (app.isAvailable()) {
            Integer other = next.appIdsByName.get(app.name());
            if (other != null) {
                throw new IllegalArgumentException(
                        "app " + app.id() + " and app " + other + " would both be named '" + app.name() + "'");
            }
            next.appIdsByName = next.appIdsByName.plus(app.name(), app.id());
        }
        next.apps = apps.plus(app.id(), app);
        next.moveDigest("app", before, app);
        return next.done();
    }

    MetaState withoutApp(int appId) {
        App app = requireApp(appId);
        StateDraft next = draft();
        next.apps = apps.minus(appId);
        next.moveDigest("app", app, null);
        if (app.isAvailable()) {
            next.appIdsByName = appIdsByName.minus(app.name());
        }
        next.saves = saves.minus(appId);
        next.moveDigest("save", saves.get(appId), null);
        next.appCheckpoints = appCheckpoints.minus(appId);
        next.moveDigest("appCheckpoints", appCheckpoints.get(appId), null);
        for (Partition partition : partitionsOf(appId)) {
            next.partitions = next.partitions.minus(partition.gpid());
            next.moveDigest("partition", partition, null);
        }
        return next.done().withLoads(loads.without(appId));
    }

    /** The one door through which a configuration changes. */
    MetaState withPartition(Partition partition) {
        requireApp(partition.gpid().appId());
        StateDraft next = draft();
        next.partitions = partitions.plus(partition.gpid(), partition);
        next.moveDigest("partition", partitions.get(partition.gpid()), partition);
        return next.done().withLoadIn(partition.configuration());
    }

    /** A load knows the configurations of its partitions: a member that is new takes back that all are staged. */
    private MetaState withLoadIn(Configuration configuration) {
        int appId = configuration.gpid().appId();
        AppLoad load =
                loads.find(appId).filter(found -> found.phase().isLoading()).orElse(null);
        if (load == null) {
            return this;
        }
        return withLoads(loads.with(load.configured(
                configuration.gpid().partitionIndex(),
                configuration.ballot(),
                configuration.primary(),
                configuration.members())));
    }

    /** With other loads. The digest moves by what is different in each load, not by whole loads. */
    MetaState withLoads(Loads changed) {
        StateDraft next = draft();
        next.loads = changed;
        next.moveDigest("lastTick", loads.lastTick(), changed.lastTick());
        Set<Integer> appIds = new TreeSet<>(loads.byApp().keySet());
        appIds.addAll(changed.byApp().keySet());
        for (int appId : appIds) {
            next.digest += LoadDigest.difference(
                    loads.byApp().get(appId), changed.byApp().get(appId));
        }
        return next.done();
    }

    MetaState withSave(CheckpointRun save) {
        StateDraft next = draft();
        next.saves = saves.plus(save.appId(), save);
        next.moveDigest("save", saves.get(save.appId()), save);
        return next.done();
    }

    /** With others of an app that is there. */
    MetaState withAppCheckpoints(AppCheckpoints changed) {
        int appId = changed.appId();
        if (!apps.containsKey(appId)) {
            return this;
        }
        boolean isEmpty = changed.equals(AppCheckpoints.none(appId));
        StateDraft next = draft();
        next.appCheckpoints = isEmpty ? appCheckpoints.minus(appId) : appCheckpoints.plus(appId, changed);
        next.moveDigest("appCheckpoints", appCheckpoints.get(appId), isEmpty ? null : changed);
        return next.done();
    }

    MetaState withNode(Node node) {
        StateDraft next = draft();
        next.nodes = nodes.plus(node.address(), node);
        next.moveDigest("node", nodes.get(node.address()), node);
        return next.done();
    }

    private static <T> T require(@Nullable T found, String what) {
        if (found == null) {
            throw new IllegalArgumentException("there is no " + what);
        }
        return found;
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof MetaState that
                && clusterId.equals(that.clusterId)
                && functionLevel == that.functionLevel
                && lastAppId == that.lastAppId
                && format == that.format
                && checkpoints.equals(that.checkpoints)
                && formerApps.equals(that.formerApps)
                && loads.equals(that.loads)
                && saves.equals(that.saves)
                && appCheckpoints.equals(that.appCheckpoints)
                && apps.equals(that.apps)
                && partitions.equals(that.partitions)
                && nodes.equals(that.nodes);
    }

    @Override
    public int hashCode() {
        return Long.hashCode(digest);
    }

    @Override
    public String toString() {
        return "MetaState[cluster=" + clusterId + ", apps=" + apps.size() + ", partitions=" + partitions.size()
                + ", nodes=" + nodes.size() + ", digest=" + Long.toHexString(digest) + "]";
    }
}
