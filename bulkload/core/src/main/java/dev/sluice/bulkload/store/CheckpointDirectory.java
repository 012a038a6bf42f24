package dev.sluice.bulkload.store;

import dev.sluice.bulkload.fileset.FileSetLocation;
import dev.sluice.bulkload.fileset.Remedy;
import dev.sluice.bulkload.fileset.SourceException;
import dev.sluice.common.ErrorCode;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Where checkpoints of apps lie: each is the file set {@code <directory>/<epoch>/<app>}. One without a description is not
 * complete, and no command restores it.
 */
public record CheckpointDirectory(BlockStore store, String path) {
    private static final Pattern EPOCH = Pattern.compile("[1-9][0-9]{0,17}");

    private static final Pattern EPOCH_PATH = Pattern.compile("(.*)/(" + EPOCH + ")");

    /** Where a checkpoint lies or will lie. */
    public static FileSetLocation location(String path, long epoch, String app) {
        return new FileSetLocation(path, Long.toString(epoch), app);
    }

    /**
     * What there is of an app under an epoch.
     *
     * @param isComplete it has a description
     */
    public record Entry(long epoch, FileSetLocation location, boolean isComplete) {
        /** One that is complete. */
        public Entry(long epoch, FileSetLocation location) {
            this(epoch, location, true);
        }
    }

    /** All that are complete, the newest first. */
    public List<Entry> list() throws BlockStoreException {
        List<Entry> entries = new ArrayList<>();
        for (long epoch : epochs()) {
            at(epoch).stream().filter(Entry::isComplete).forEach(entries::add);
        }
        return entries;
    }

    /** Those under which there is anything, the newest first. */
    public List<Long> epochs() throws BlockStoreException {
        return store.list(path).stream()
                .filter(name -> EPOCH.matcher(name).matches())
                .map(Long::valueOf)
                .sorted(Comparator.reverseOrder())
                .toList();
    }

    /** What there is under an epoch, complete or not, by app. */
    public List<Entry> at(long epoch) throws BlockStoreException {
        List<Entry> entries = new ArrayList<>();
        for (String app : store.list((path.equals("/") ? "" : path) + "/" + epoch)) {
            FileSetLocation location;
            try {
                location = FileSetLocation.parse(path, Long.toString(epoch), app);
            } catch (SourceException e) {
                continue; // no name of an app: a file of somebody else
            }
            List<String> names = store.list(location.directory());
            if (!names.isEmpty()) {
                entries.add(new Entry(epoch, location, names.contains(FileSetLocation.INFO_NAME)));
            }
        }
        return entries;
    }

    /**
     * The checkpoints that a path names.
     *
     * @param epoch 0 for all
     * @param app empty for all
     */
    public record Selection(CheckpointDirectory directory, long epoch, String app) {}

    /** Resolves a path that ends in {@code /<epoch>} or {@code /<epoch>/<app>} of a complete checkpoint; any other names all in it. */
    public Selection select() throws BlockStoreException {
        boolean isSet = store.list(path).contains(FileSetLocation.INFO_NAME);
        int slash = path.lastIndexOf('/');
        Matcher matcher = EPOCH_PATH.matcher(isSet ? path.substring(0, Math.max(0, slash)) : path);
        if (matcher.matches()) {
            CheckpointDirectory parent =
                    new CheckpointDirectory(store, matcher.group(1).isEmpty() ? "/" : matcher.group(1));
            long epoch = Long.parseLong(matcher.group(2));
            // A directory of checkpoints may have a number as its name, too.
            if (isSet || parent.at(epoch).stream().anyMatch(Entry::isComplete)) {
                return new Selection(parent, epoch, isSet ? path.substring(slash + 1) : "");
            }
        }
        return new Selection(this, 0, "");
    }

    /**
     * The checkpoint that is meant. Fails with ERR_OBJECT_NOT_FOUND, and says which there are, if there is none; the path may
     * also be that of an epoch, or of a single file set.
     *
     * @param epoch 0 for the newest
     * @param app empty for the only one that has checkpoints here
     */
    public FileSetLocation find(long epoch, String app) throws SourceException, BlockStoreException {
        if (epoch == 0 && store.list(path).contains(FileSetLocation.INFO_NAME)) {
            return FileSetLocation.ofDirectory(path);
        }
        Selection named = select();
        if (named.epoch() != 0 && epoch != 0 && epoch != named.epoch()) {
            throw refusal(
                    ErrorCode.ERR_INVALID_PARAMETERS,
                    "is checkpoint " + named.epoch() + ", but epoch " + epoch
                            + " was requested: omit the epoch, or name "
                            + store.describe(named.directory().path()));
        }
        if (!named.app().isEmpty()) {
            return FileSetLocation.ofDirectory(path);
        }
        List<Entry> all = named.epoch() == 0
                ? list()
                : named.directory().at(named.epoch()).stream()
                        .filter(Entry::isComplete)
                        .toList();
        List<Entry> found = all.stream()
                .filter(entry -> epoch == 0 || entry.epoch() == epoch)
                .filter(entry -> app.isEmpty() || entry.location().app().equals(app))
                .toList();
        if (all.isEmpty()
                && store.list((path.equals("/") ? "" : path) + "/meta").contains("app_metadata")) {
            throw refusal(
                    ErrorCode.ERR_OBJECT_NOT_FOUND,
                    "is a backup of Pegasus, expected checkpoints: restore_app --through <directory> makes a file set of it first");
        }
        if (found.isEmpty()) {
            String wanted = (epoch == 0 ? "no checkpoint" : "no checkpoint of epoch " + epoch)
                    + (app.isEmpty() ? "" : " of app '" + app + "'");
            throw refusal(ErrorCode.ERR_OBJECT_NOT_FOUND, wanted + ", there " + describe(all));
        }
        TreeSet<String> apps = new TreeSet<>();
        found.forEach(entry -> apps.add(entry.location().app()));
        if (apps.size() > 1) {
            throw refusal(
                    ErrorCode.ERR_INVALID_PARAMETERS,
                    "has checkpoints of " + String.join(", ", apps) + ": say which app is meant");
        }
        return found.get(0).location();
    }

    private static String describe(List<Entry> all) {
        if (all.isEmpty()) {
            return "is none that is complete";
        }
        List<String> names = all.stream()
                .limit(10)
                .map(entry -> entry.epoch() + " of '" + entry.location().app() + "'")
                .toList();
        return "are " + String.join(", ", names) + (all.size() > names.size() ? ", …" : "");
    }

    private SourceException refusal(ErrorCode code, String reason) {
        return new SourceException(store.describe(path), reason, code, Remedy.FIX_THE_SOURCE);
    }
}
