package dev.sluice.bulkload.load.member;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.sluice.bulkload.fileset.Layer;
import dev.sluice.bulkload.fileset.Manifest;
import dev.sluice.bulkload.fileset.SourceException;
import dev.sluice.bulkload.fileset.SstFile;
import dev.sluice.bulkload.fileset.SstFileName;
import dev.sluice.bulkload.load.KeepFrom;
import dev.sluice.bulkload.load.LoadOrder;
import dev.sluice.common.HostPort;
import dev.sluice.wire.bulkload.LoadMode;
import dev.sluice.wire.internal.LoadGoal;
import java.util.Collections;
import java.util.List;
import java.util.OptionalLong;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class StagingRulesTest {
    private static final HostPort SELF = new HostPort("n1", 1);
    private static final HostPort OTHER = new HostPort("n2", 1);
    private static final int FILES_MAX = 4;

    /** Deletion markers are safe only with no data below them, and the engine ingests few files faster than many. */
    @ParameterizedTest
    @CsvSource({
        // mode, deletion markers, files, merged, repacked, ingested behind without merging
        "MERGE,   false, 4, false, false, false",
        "MERGE,   false, 5, false, true,  false",
        "MERGE,   true,  1, true,  true,  false",
        "REPLACE, true,  1, false, false, false",
        "REPLACE, true,  5, false, true,  false",
        "BEHIND,  false, 4, false, false, true",
        "BEHIND,  true,  1, true,  true,  false",
    })
    void filesAreMergedOrRewrittenWhenRequired(
            LoadMode mode, boolean marks, int files, boolean merged, boolean anew, boolean behind) {
        Manifest manifest = manifest(files, marks);
        StagingRules rules = new StagingRules(order(mode, "full", null), false, FILES_MAX, false);

        assertThat(rules.mustMerge(manifest)).isEqualTo(merged);
        assertThat(rules.isRepacked(manifest)).isEqualTo(anew);
        assertThat(rules.takesFilesBehind(manifest)).isEqualTo(behind);
    }

    @Test
    void filesOfFullSizeAreNotRewritten() {
        Manifest manifest = new Manifest(IntStream.range(0, 200)
                .mapToObj(i -> new SstFile(new SstFileName(i + ".sst"), i == 199 ? 10 : 64 << 20, "0".repeat(32)))
                .toList());
        assertThat(new StagingRules(order(LoadMode.REPLACE, "full", null), false, 128, false).isRepacked(manifest))
                .isFalse();
    }

    /** One member verifies the MD5 for the group, unless the store is untrusted. */
    @ParameterizedTest
    @CsvSource({
        // verify mode, verifier, signed, MD5 deferred, MD5 verified by this replica
        "full,     n1, false, true,  true",
        "full,     n2, false, true,  false",
        "full,     n1, true,  false, false",
        "full,     n2, true,  false, false",
        "checksum, n1, false, false, false",
    })
    void theMd5IsComparedOnce(String checks, String verifier, boolean isSigned, boolean later, boolean here) {
        LoadOrder order = order(LoadMode.MERGE, checks, verifier.equals("n1") ? SELF : OTHER);
        StagingRules rules = new StagingRules(order.forMember(SELF), isSigned, FILES_MAX, false);

        assertThat(rules.isMd5Later()).isEqualTo(later);
        assertThat(rules.comparesMd5ForAll()).isEqualTo(here);
    }

    /** B.31: the deletion markers of a set's layers must not hide rows of the app, but its deletes must. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # set      | layers | mode    | quota | merged | repacked | keeps tombstones | cached | patched
            checkpoint | 2      | MERGE   | false | true   | true     | false            | false  | false
            checkpoint | 2      | REPLACE | false | false  | false    | true             | false  | false
            checkpoint | 2      | REPLACE | true  | false  | true     | true             | false  | false
            deletes    | 1      | MERGE   | true  | false  | false    | true             | false  | false
            deletes    | 2      | MERGE   | false | true   | true     | true             | false  | false
            changes    | 1      | REPLACE | true  | false  | false    | true             | true   | false
            changes    | 2      | REPLACE | false | false  | true     | true             | true   | true
            changes    | 2      | MERGE   | false | true   | true     | false            | false  | false
            """)
    void layersChangeNoRowOutsideTheirSet(
            String set,
            int layers,
            LoadMode mode,
            boolean hasQuota,
            boolean merged,
            boolean repacked,
            boolean keepsTombstones,
            boolean cached,
            boolean patched) {
        Manifest plain = Manifest.ofLayers(
                manifest(layers, false).files(), Collections.nCopies(layers, new Layer(1, 10, List.of())), 1);
        Manifest manifest = switch (set) {
            case "deletes" -> plain.withDeletes(1, 1);
            case "changes" -> plain.asChangesOnly();
            default -> plain.withTombstones(1, 1);
        };
        StagingRules rules = new StagingRules(order(mode, "full", null), false, FILES_MAX, hasQuota);

        assertThat(catchThrowable(() -> rules.requireNoMerge(manifest)) instanceof SourceException)
                .isEqualTo(merged);
        assertThat(manifest)
                .extracting(rules::isRepacked, rules::keepsTombstones, rules::isCached, rules::isPatched)
                .containsExactly(repacked, keepsTombstones, cached, patched);
        assertThat(rules.replacesCache()).isEqualTo(mode == LoadMode.REPLACE);
    }

    /** B.15. */
    @Test
    void repackingLeavesFewerFilesThanTheLimit() {
        Manifest manifest = new Manifest(IntStream.range(0, 200)
                .mapToObj(i -> new SstFile(new SstFileName(i + ".sst"), 8 << 20, "0".repeat(32)))
                .toList());
        StagingRules rules = new StagingRules(order(LoadMode.MERGE, "full", null), false, FILES_MAX, false);

        assertThat(manifest.totalBytes() / rules.repackedBytes(manifest)).isBetween(1L, FILES_MAX - 1L);
    }

    /** B.13. */
    @Test
    void aDamagedSetIsNotBlamedOnTheNode() {
        assertThat(StagingRules.isOfNode(SourceException.damaged("0.sst", "unsorted keys")))
                .isFalse();
    }

    private static LoadOrder order(LoadMode mode, String checks, @Nullable HostPort verifier) {
        return new LoadOrder(
                5,
                LoadGoal.DOWNLOAD,
                "local",
                "r/c/a/0",
                "digest",
                mode.getValue(),
                0,
                1,
                checks,
                verifier,
                0,
                true,
                KeepFrom.UNSPECIFIED,
                List.of());
    }

    private static Manifest manifest(int files, boolean marks) {
        List<SstFile> listed = IntStream.range(0, files)
                .mapToObj(i -> new SstFile(new SstFileName(i + ".sst"), 10, "0".repeat(32)))
                .toList();
        return new Manifest(listed, marks ? OptionalLong.of(1) : OptionalLong.empty(), List.of());
    }
}
