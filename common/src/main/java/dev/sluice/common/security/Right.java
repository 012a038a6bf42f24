package dev.sluice.common.security;

import dev.sluice.common.Internal;

/** The permission that a request requires. */
@Internal
public enum Right {
    /** Locate partitions and meta servers, and authenticate. Granted to everyone, unless authentication is mandatory. */
    FIND,
    /** Read rows of an app. */
    READ,
    /** Write rows of an app. */
    WRITE,
    /** View one app: its settings, and the status of its loads, checkpoints and epochs. */
    INSPECT,
    /** View all apps, nodes, metrics and options. */
    OBSERVE,
    /** Change apps and replica placement, run loads and write checkpoints. */
    OPERATE,
    /** Run remote commands, set fault points and options, and control the cluster as a whole. */
    ADMINISTER,
    /** Act as a server of the cluster. */
    SERVE
}
