package dev.sluice.shell;

import dev.sluice.client.CheckpointSchedule;
import dev.sluice.client.ScheduleChange;
import dev.sluice.common.view.TextTable;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.ZoneId;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Commands that manage schedules for automatic app checkpoints. */
final class ScheduleCommands {
    private ScheduleCommands() {}

    static List<Object> all(ShellSession session) {
        return List.of(new Set(session), new Query(session), new Remove(session));
    }

    @Command(
            name = "set_checkpoint_schedule",
            description = {
                "Has checkpoints of an app written by themselves, and old ones deleted.",
                "What is not named stays as it is; a new schedule needs --to, and --every or --at."
            },
            footer = {
                "One stays as long as it is among the newest --keep, or younger than --keep-for.",
                "The newest good one always stays, and so does every one that was made by hand.",
                "",
                "Examples:",
                "  set_checkpoint_schedule users --to s3://backups/users --every 1h --keep 24",
                "  set_checkpoint_schedule users --at 03:00,15:00 --zone Europe/Berlin",
                "  set_checkpoint_schedule users --keep 48 --keep-for 7d"
            })
    private static final class Set extends AppCommand {
        @Option(
                names = {"-t", "--to"},
                defaultValue = "",
                paramLabel = "<directory>",
                description = "A path or URI that a [block_service.<name>] section of the servers leads to.")
        private String directory;

        @Option(
                names = "--every",
                defaultValue = "",
                paramLabel = "<time>",
                description = "From one to the next, such as 30m, 6h or 1d. The first one is written at once.")
        private String every;

        @Option(names = "--at", split = ",", paramLabel = "<hh:mm>", description = "At these times of the day.")
        private List<String> at = List.of();

        @Option(
                names = "--zone",
                defaultValue = "",
                paramLabel = "<zone>",
                description = "Time zone of --at, such as Europe/Berlin or UTC (default: that of this shell).")
        private String zone;

        @Option(
                names = "--keep",
                defaultValue = "0",
                paramLabel = "<count>",
                description = "So many of the newest stay (in a new schedule 24).")
        private int keep;

        @Option(
                names = "--keep-for",
                defaultValue = "",
                paramLabel = "<time>",
                description = "Each stays at least so long, such as 7d.")
        private String keepFor;

        @Option(
                names = "--full-every",
                defaultValue = "",
                paramLabel = "<time>",
                description = "Write a full checkpoint once per period, such as 7d; 'never' turns this off.")
        private String fullEvery;

        @Option(names = "--off", description = "Write none for now.")
        private boolean off;

        @Option(names = "--on", description = "Go on after --off.")
        private boolean on;

        Set(ShellSession session) {
            super(session);
        }

        @Override
        public Integer call() {
            ScheduleChange change = ScheduleChange.NONE;
            change = directory.isEmpty() ? change : change.to(ServerPath.of(directory));
            change = every.isEmpty() ? change : change.every(DisplayFormats.time("--every", every));
            change = at.isEmpty() ? change : change.at(at, zone());
            change = keep == 0 ? change : change.keep(keep);
            change = keepFor.isEmpty() ? change : change.keepFor(DisplayFormats.time("--keep-for", keepFor));
            if (!fullEvery.isEmpty()) {
                change = change.fullEvery(
                        fullEvery.equals("never") ? Duration.ZERO : DisplayFormats.time("--full-every", fullEvery));
            }
            if (on && off) {
                throw new ShellFailure("--on and --off: which of the two?");
            }
            change = on || off ? change.off(off) : change;
            session.admin().checkpoints().setSchedule(app, change);
            print(session, json, session.admin().checkpoints().schedules(app));
            return Shell.DONE;
        }

        private ZoneId zone() {
            try {
                return zone.isEmpty() ? session.zone() : ZoneId.of(zone);
            } catch (DateTimeException e) {
                throw new ShellFailure("time zone '" + zone + "': expected one such as Europe/Berlin or UTC");
            }
        }
    }

    private static void print(ShellSession session, JsonOption json, List<CheckpointSchedule> schedules) {
        TextTable table = TextTable.columns(
                "schedules", "app", "written", "next", "keep", "keep_for", "to", "policy", "waits_for", "full_every");
        for (CheckpointSchedule each : schedules) {
            table.add(
                    each.app(),
                    each.everySeconds() > 0
                            ? "every " + DisplayFormats.time(Duration.ofSeconds(each.everySeconds()))
                            : "at " + String.join(",", each.at()) + " " + each.zone(),
                    each.isOff() ? "off" : session.time(each.nextMs()),
                    each.keep(),
                    each.keepSeconds() == 0 ? "-" : DisplayFormats.time(Duration.ofSeconds(each.keepSeconds())),
                    each.directory(),
                    each.policy().isEmpty() ? "-" : each.policy(),
                    each.waitsFor().isEmpty() ? "-" : each.waitsFor(),
                    each.fullEverySeconds() == 0
                            ? "-"
                            : DisplayFormats.time(Duration.ofSeconds(each.fullEverySeconds())));
        }
        session.print(json, table);
    }

    @Command(
            name = "query_checkpoint_schedule",
            description = "Shows when checkpoints are written by themselves, and how long they stay.")
    private static final class Query extends SessionCommand {
        @Parameters(paramLabel = "<app_name>", arity = "0..1", defaultValue = "", description = "Default: all apps.")
        private String app;

        Query(ShellSession session) {
            super(session);
        }

        @Override
        public Integer call() {
            print(session, json, session.admin().checkpoints().schedules(app));
            return Shell.DONE;
        }
    }

    @Command(
            name = "remove_checkpoint_schedule",
            description =
                    "Writes no more checkpoints of an app by itself, and deletes none. Those that there are stay.")
    private static final class Remove extends AppCommand {
        Remove(ShellSession session) {
            super(session);
        }

        @Override
        public Integer call() {
            session.admin().checkpoints().removeSchedule(app);
            session.say(json, "app '" + app + "' has no schedule any more; its checkpoints stay");
            return Shell.DONE;
        }
    }
}
