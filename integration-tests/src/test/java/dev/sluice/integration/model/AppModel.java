package dev.sluice.integration.model;

import dev.sluice.wire.bulkload.LoadMode;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** A reference model of an app's contents, as the manual specifies them. */
final class AppModel {
    /**
     * What a generation holds, or an app checkpoint of it.
     *
     * @param deleted keys that a load of mode {@code behind} does not bring back
     */
    record Contents(Map<String, String> rows, Set<String> deleted) {
        Contents(Map<String, String> rows) {
            this(new TreeMap<>(rows), new HashSet<>());
        }

        Contents copy() {
            return new Contents(new TreeMap<>(rows), new HashSet<>(deleted));
        }
    }

    private final int keptMax;
    /** The current generation, followed by the kept ones, most recently served first. */
    private final List<Contents> generations = new ArrayList<>();

    /** A new app, or a restored one: an app checkpoint holds no kept generations. */
    AppModel(int keptMax, Contents contents) {
        this.keptMax = keptMax;
        generations.add(contents.copy());
    }

    Contents checkpoint() {
        return current().copy();
    }

    Map<String, String> rows() {
        return new TreeMap<>(current().rows());
    }

    int keptCount() {
        return generations.size() - 1;
    }

    void put(String key, String value) {
        current().rows().put(key, value);
    }

    void delete(String key) {
        current().rows().remove(key);
        current().deleted().add(key);
    }

    /** Only mode {@code replace} takes the deleted keys of a checkpoint. */
    void load(LoadMode mode, Contents loaded) {
        switch (mode) {
            case MERGE -> current().rows().putAll(loaded.rows());
            case BEHIND ->
                loaded.rows().forEach((key, value) -> {
                    if (!current().deleted().contains(key)) {
                        current().rows().putIfAbsent(key, value);
                    }
                });
            case REPLACE -> {
                generations.add(0, loaded.copy());
                if (keptCount() > keptMax) {
                    generations.remove(keptCount());
                }
            }
            case ROLLBACK -> throw new IllegalArgumentException("a rollback loads no rows");
        }
    }

    /** @param age 1 for the generation that was served before the current one */
    void rollBack(int age) {
        generations.add(0, generations.remove(age));
    }

    private Contents current() {
        return generations.get(0);
    }
}
