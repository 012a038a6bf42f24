package dev.sluice.bulkload.transfer;

import dev.sluice.bulkload.work.StopSignal;
import dev.sluice.bulkload.work.StoppedException;

/** Holds back a transfer that resumes after its slot was lent, see {@link TransferSlots}. */
public interface SlotGate {
    /** For transfers that need no slot. */
    SlotGate OPEN = stop -> {};

    /** Called before bytes are moved. Blocks until the transfer has a slot. */
    void pass(StopSignal stop) throws StoppedException;
}
