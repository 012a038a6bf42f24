package dev.sluice.bulkload.fileset;

/** Classifies a file set error by how it can be fixed. */
public enum Remedy {
    /** The file set is invalid and must be rebuilt, or its location corrected. Every replica would fail. */
    FIX_THE_SOURCE,
    /** The store failed, but the set may be intact. A retry may succeed. */
    RETRY,
    /** One node's disk or memory failed. Other replicas are not affected. */
    NODE
}
