package dev.sluice.bulkload.load.app;

import dev.sluice.common.ErrorCode;
import java.util.List;

/**
 * The result of an operator's command.
 *
 * @param hint reason for the refusal; empty if the command was accepted
 * @param changes must be journaled before the reply is sent
 */
public record Verdict(ErrorCode code, String hint, List<LoadChange> changes) {
    public Verdict {
        changes = List.copyOf(changes);
    }

    static Verdict accept(List<LoadChange> changes) {
        return new Verdict(ErrorCode.ERR_OK, "", changes);
    }

    static Verdict refuse(ErrorCode code, String hint) {
        return new Verdict(code, hint, List.of());
    }
}
