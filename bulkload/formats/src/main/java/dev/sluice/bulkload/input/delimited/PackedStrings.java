package dev.sluice.bulkload.input.delimited;

import java.util.AbstractList;
import java.util.List;

/** An immutable list that keeps its strings in one. As separate objects, the names of a very wide table take several times their size. */
final class PackedStrings extends AbstractList<String> {
    private final String text;
    private final int[] ends;

    PackedStrings(List<String> strings) {
        StringBuilder all = new StringBuilder();
        ends = new int[strings.size()];
        for (int i = 0; i < ends.length; i++) {
            ends[i] = all.append(strings.get(i)).length();
        }
        text = all.toString();
    }

    @Override
    public String get(int index) {
        return text.substring(index == 0 ? 0 : ends[index - 1], ends[index]);
    }

    @Override
    public int size() {
        return ends.length;
    }
}
