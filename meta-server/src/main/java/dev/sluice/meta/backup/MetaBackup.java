package dev.sluice.meta.backup;

import dev.sluice.meta.state.HistoryPosition;
import dev.sluice.meta.state.MetaState;
import java.util.List;

/**
 * A verified backup of the meta state.
 *
 * @param location the file, as a URI or absolute path
 * @param skipped why each newer backup could not be used
 */
public record MetaBackup(String location, HistoryPosition position, MetaState state, List<String> skipped) {}
