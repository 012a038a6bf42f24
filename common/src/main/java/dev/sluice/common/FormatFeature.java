package dev.sluice.common;

/**
 * What each format version added to the stored data and to the messages between servers. A server uses a feature only once its cluster
 * writes that version. {@code docs/reference/formats.md} has the details.
 */
@Internal
public enum FormatFeature {
    /** The journal records that raise the format and rebuild a cluster. */
    FORMAT_RECORDS(2),
    /** Meta images, and their journal records. */
    META_IMAGES(3),
    /** A load pins its manifests in several records. */
    PARTIAL_MANIFEST_PINS(4),
    /** App checkpoints. */
    APP_CHECKPOINTS(5),
    /** The list of completed app checkpoints, with schedules, pauses and parents. */
    CHECKPOINT_CATALOG(6),
    /** Epoch marks in mutation logs. */
    EPOCHS(6),
    /** The write history, and its mutations. */
    WRITE_HISTORY(7),
    /** A load plan names the locations that the load may read. */
    ALLOWED_SETS(7),
    /** The size guard, held loads and as-of times. */
    PUBLISH_CONDITIONS(7),
    /** The meta state records the row counts of manifests and generations. */
    GENERATION_SIZES(7),
    /** A running load follows a changed replica count. */
    LOAD_REPLICA_COUNT(7),
    /** Every server fills the generation of a {@code replace} before it reports the load as staged. */
    FILLED_WHEN_STAGED(7),
    /** Tombstones in sets. Older servers would treat them as expired rows, which lose to a load of mode {@code behind}. */
    TOMBSTONES(7),
    /** Writers of an app checkpoint check that they see the leader's marker in the store. */
    CHECKPOINT_MARKERS(7),
    /** Members copy kept epochs from each other, and every member reports its copies. */
    EPOCH_COPIES(7),
    /** The journal records canceled and corrupt app checkpoints. */
    CHECKPOINT_OUTCOMES(7),
    /** The load history, and the data age. */
    LOAD_HISTORY(7),
    /** Racks and drains. */
    PLACEMENT(7),
    /** A partition whose members have all stopped waits for an election. */
    PRIMARY_ELECTIONS(7),
    /** A schedule has an interval for full app checkpoints. */
    PERIODIC_FULL_CHECKPOINTS(7),
    /** The primary's time in a publish. Older servers ignore it, and would keep other rows. */
    PUBLISH_TIME(7),
    /** The meta state records the exports that an app serves, for {@code --if-newer}. */
    EXPORTS(8),
    /** Replicas download files while their set is being built. */
    PREFETCH_HINTS(8),
    /** Manifests without MD5 checksums. */
    CRC32C_ONLY(8),
    /** The meta state records when the rows of a loaded set expire. */
    LIVE_ROW_COUNTS(8),
    /** One app replaces another under its name. */
    APP_REPLACEMENT(8),
    /** Meta backups, and the journal positions and drops that replicas store for a recovery. */
    META_BACKUPS(8),
    /** Engines record which generations have which writes. */
    SERVING_PERIODS(8),
    /** The leader renews the ballot of a replica that has moved to another disk. */
    DISK_MOVES(8),
    /** A replica server records the data directories that it expects. */
    DATA_DIRECTORY_PATHS(8),
    /** The meta state marks an app that lacks loaded rows. */
    PARTLY_LOADED_MARKS(9),
    /** A repeated dry run joins the attempt in progress. */
    JOINED_DRY_RUNS(9),
    /** Sets that delete whole entities. */
    ENTITY_DELETES(9),
    /** The meta state records the entities and field names of loaded tables. */
    TABLE_SIZES(9),
    /** The load history records the snapshot of a lake table. */
    LAKE_SNAPSHOTS(9),
    /** Learners wait for a slot before a RocksDB checkpoint is created, reuse files by fingerprint, and report their progress. */
    INCREMENTAL_LEARNING(9),
    /** The envs with an app's quota, store roots, locked envs and maximum replace age, and with the successor of a replaced app. */
    APP_LIMITS(9),
    /** The tombstone of an entity has a sort key of its own, and loads of mode {@code behind} add no field to that entity. */
    ENTITY_TOMBSTONES(10),

    /** Changes-only sets of several layers without row digests. */
    DATA_LAYERS(10),
    /** Servers check the cluster id that a client names, so clients refuse a server that does not. */
    CLUSTER_CHECKS(10),
    /** The load history records which loads were of app checkpoints, the exports in those, and which app an app has replaced. */
    ROW_LINEAGE(10),
    /** The meta state records the number of values in each column of a loaded table. */
    COLUMN_COUNTS(10),
    /** Members answer stale reads without a lease. */
    STALE_READS(10),
    /** A replica server keeps its place in the meta state when its address changes. */
    ADDRESS_CHANGES(10),
    /** The meta state has options for all servers. */
    CLUSTER_OPTIONS(10),
    /** Clients delete whole entities, and guard their writes against a {@code replace} that has no as-of time. */
    ENTITY_WRITES(10),
    /** The meta state records that the input of a loaded table declared no columns. */
    SCHEMALESS_TABLES(11),
    /** The meta state records the members whose data was replaced, and the timelines of partitions that may have lost writes. */
    SUBSTITUTE_MEMBERS(11),
    /** Engines keep a ledger of the client writes that count for each generation, and the history records the expiry of entities. */
    WRITE_LEDGER(11),
    /** SST files with a compression dictionary. Older servers load them, but verify them slowly, and cannot sample or patch them. */
    COMPRESSION_DICTIONARIES(11),
    /** A suspended partition records the last decree that its primary reported, so that every leader recognizes older copies. */
    REPORTED_DECREES(12),
    /** The timetag of an inherited expiry tells a new entity from a loaded one, and a replay applies an earlier {@code EXPIRE} to its row. */
    EXPIRY_SOURCES(12),
    /** The env that selects which Redis writes get the default TTL. */
    DEFAULT_TTL_MODES(12),
    /** The load history identifies a finished set by its rows, and not only by its build. */
    SET_CONTENTS(12),
    /** App checkpoints, and the history of their loads, record when the checkpoint ended. */
    CHECKPOINT_ENDS(13),
    /** Replicas drop a generation that a reload of its export has renewed, instead of the generation before it. */
    RENEWED_GENERATIONS(13),
    /** A failed load records the kind of its store's fault. */
    STORE_FAULT_KINDS(14),
    /** A partition with too few members records the former members that may replace its primary, and what that primary may commit. */
    ELIGIBLE_REPLICAS(14),
    /** The load history records the input of {@code sluice load}, and the number of records in a table. */
    LOAD_INPUTS(15),
    /** Primaries return a sample of their rows, with which {@code sluice load} compares its input. */
    ROW_SAMPLES(15),
    /** Replicas keep a prefetch within the room that the quota of its app leaves. */
    PREFETCH_LIMITS(15),
    ;

    private final int since;

    FormatFeature(int since) {
        this.since = since;
    }

    /** Returns the format version that introduced this feature. */
    public int since() {
        return since;
    }

    /** Returns whether a cluster that writes the given format version has this feature. */
    public boolean isIn(int format) {
        return format >= since;
    }
}
