package dev.sluice.replica.replication;

/** A replica, as its parts see it: they run on its loop and hand what happened to its role. */
public interface RoleHost {
    Role role();

    /** Takes the role's step and performs its effects. */
    void perform(Step step);

    boolean isClosed();

    /** The replica cannot go on as it is. */
    void fail(String message);

    /** What stands on its disk is damaged; it goes on if nobody else has the data. */
    void damaged(String message);
}
