/**
 * What loads and rollbacks do to clients' writes. An app serves its export, plus every client write since that export, in order, and a
 * discarded write stays discarded. {@link dev.sluice.replica.history.WriteLedger} decides which writes count, and {@link
 * dev.sluice.replica.history.KeepRule} what they do to the incoming rows. The classes named {@code Format10…} have the rules of earlier
 * formats, which all replicas follow until the cluster is upgraded.
 */
@NullMarked
package dev.sluice.replica.history;

import org.jspecify.annotations.NullMarked;
