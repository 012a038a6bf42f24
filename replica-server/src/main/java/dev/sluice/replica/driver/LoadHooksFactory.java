package dev.sluice.replica.driver;

/** Creates the load hooks of each replica. */
public interface LoadHooksFactory {
    /** Called on the replica's event loop, when its engine and log are open and before it has a role. */
    LoadHooks attach(LoadHost host);
}
