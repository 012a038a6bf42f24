package dev.sluice.shell.cli;

import dev.sluice.common.ErrorCode;
import dev.sluice.common.HostPort;
import dev.sluice.common.status.Progress;
import dev.sluice.wire.bulkload.BulkLoadStatus;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine.ParseResult;

/**
 * Rewords a line of standard error for a person at a terminal. The original messages cannot change, because scripts and Pegasus' tools
 * parse them. They have the form {@code ERR_CODE: request [hint: cause]}, and are often nested in other messages.
 *
 * @param arguments the command's arguments, which stay as they are, like all quoted text
 */
public record PlainErrors(List<String> arguments) implements UnaryOperator<String> {
    private static final String ERROR = "ERROR: ";
    private static final String QUOTED = "(?<!\\w)'[^']*'(?!\\w)|\"[^\"]*\"";
    private static final String WORD_START = "(?<![^\\s(\\[])";

    /** Regular expressions and their replacements, applied in this order. */
    private static final String[][] PHRASES = {
        {"\\w+ should not be empty: specify (\\S+)", "the option $1 is required"},
        {
            "inconsistent ingestion behind option",
            "the app does not allow --mode behind. Use another mode, or create the app with the env rocksdb.allow_ingest_behind=true"
        },
        {"invalid file_provider: no section (\\S+), in (.*)", "there is no section $1 in $2. Check --store"},
        {"read bulk_load_info failed at (\\S+): (?:\\S*bulk_load_info: )?", "cannot read $1: "},
        {"(cannot read \\S+/bulk_load_info: no such file)$", "$1. Check --root and --cluster"},
        {"bulk_load_info damaged", "the file set's bulk_load_info is damaged"},
        {"can not restart bulk load", "can not resume bulk load"},
        {
            "can not (\\w+) bulk load for (app\\(.*?\\)) with status\\(\\S*::(\\w+)\\)",
            "cannot $1 the load of $2 while it is $3"
        },
        {"invalid partition index", "the app has no partition with that index"},
        {"app\\(([^)]*)\\) is (?:already )?executing bulk load", "app '$1' has a running load"},
        {"app\\(([^)]*)\\)", "app '$1'"},
        {"(?:is|ended with) BLS_(SUCCEED|FAILED)", "BLS_$1"},
        {"ended with BLS_CANCELED", "was canceled"},
        {"RPC_[A-Z_]+", "the request"},
        {"\\w+\\(\\.\\.\\) failed(?: with error\\(-?\\d+\\))?: ", ""},
        {"(Connection refused): \\S*/[^\\s;]+", "$1"},
        {"(\\S+) did not answer: (?:ERR_\\w+: )?\\1: ", "$1 did not answer: "},
        {
            "cannot listen on /?(\\S*):(\\d+): Address already in use(?:\\. Another cluster.*)?$",
            "port $2 of $1 is in use. Is another onebox or server running? Stop it, or choose other ports:"
                    + " --meta-port and --replica-port for a onebox, the option 'ports' for a server"
        },
    };

    /** What a code means where no message explains it. Other codes are spelled out. */
    private static final Map<ErrorCode, String> CAUSES = Map.of(
            ErrorCode.ERR_ACL_DENY, "permission denied",
            ErrorCode.ERR_APP_NOT_EXIST, "there is no such app",
            ErrorCode.ERR_APP_EXIST, "an app of that name exists",
            ErrorCode.ERR_BUSY, "other work is in progress",
            ErrorCode.ERR_HANDLER_NOT_FOUND, "the server does not know this request",
            ErrorCode.ERR_INVALID_PARAMETERS, "an argument is invalid",
            ErrorCode.ERR_OBJECT_NOT_FOUND, "not found",
            ErrorCode.ERR_PARENT_PARTITION_MISUSED, "a routing error",
            ErrorCode.ERR_STATE_FREEZED, "too few replica servers are alive",
            ErrorCode.ERR_UNDER_RECOVERY, "the meta servers are waiting for 'recover'");

    /** False with {@code --json}, and if standard error is redirected. */
    public static boolean isForPeople(ParseResult parsed, boolean isTerminal) {
        return parsed.hasSubcommand()
                ? isForPeople(parsed.subcommand(), isTerminal)
                : isTerminal && !parsed.hasMatchedOption("--json") && !ConsoleCheck.areErrorsRedirected();
    }

    @Override
    public String apply(String line) {
        Matcher failure =
                Pattern.compile("(?s)(?:ERROR: |sluice: )?(ERR_\\w+): (.*)").matcher(line);
        if (!failure.matches()) {
            String text = reword(line.replaceFirst("^sluice: (?=cannot listen)", ERROR));
            return text.startsWith(ERROR) ? ERROR + sentence(text.substring(ERROR.length())) : text;
        }
        ErrorCode code = ErrorCode.of(failure.group(1));
        String message = failure.group(2);
        // The user knows the request, so a hint replaces it.
        String text = hintOf(message)
                .map(hint -> hint.group(1) + message.substring(hint.end()))
                .orElse(message);
        if (text.equals(message) && !namesCause(text)) {
            text = "the request (" + text + ") failed: "
                    + (code == ErrorCode.ERR_UNKNOWN ? spelledOut(failure.group(1)) : cause(code));
        }
        text = text.replaceFirst("^.*? at (meta servers \\[.*?]): ", "the request to the $1 failed: ");
        String step = nextStep(code, text);
        return ERROR + sentence(reword(text)) + (step.isEmpty() ? "" : " " + step);
    }

    /** False for a message that only names its request, such as {@code drop app 'users'}. */
    private static boolean namesCause(String message) {
        return message.replaceAll(QUOTED, "")
                .matches("(?s).*([:;] |\\b(is|are|was|has|have|does|must|needs|cannot|expected|no|not)\\b).*");
    }

    private static Optional<MatchResult> hintOf(String message) {
        return Pattern.compile(QUOTED + "|(?s) \\[hint: (.*)]")
                .matcher(message)
                .results()
                .filter(found -> found.group(1) != null)
                .findFirst();
    }

    private static String nextStep(ErrorCode code, String text) {
        return switch (code) {
            case ERR_ACL_DENY -> "Ask an administrator for the right, or use another --tls-certificate.";
            case ERR_BUSY -> "'sluice status' shows the running work.";
            case ERR_HANDLER_NOT_FOUND -> "Upgrade the servers; 'sluice server_info' shows their releases.";
            case ERR_NETWORK_FAILURE, ERR_TIMEOUT, ERR_STATE_FREEZED -> {
                if (text.contains("TLS")) {
                    yield "Check the --tls options, or run 'sluice doctor' on that server.";
                }
                yield text.contains("meta servers [")
                        ? "Check that the cluster is running, and that --meta or SLUICE_META names it."
                        : "'sluice status' shows which servers are down.";
            }
            default -> "";
        };
    }

    private static String cause(ErrorCode code) {
        return CAUSES.getOrDefault(code, spelledOut(code.name()));
    }

    private static String spelledOut(String code) {
        return code.substring("ERR_".length()).replace('_', ' ').toLowerCase(Locale.ROOT);
    }

    /** Says why a server has not answered, for a line that names the server and the request already. */
    public static String causeOf(String failure, HostPort server) {
        return new PlainErrors(List.of())
                .reword(failure.replaceFirst("^.*ERR_\\w+: (" + Pattern.quote(server + ": ") + ")?", ""));
    }

    private String reword(String message) {
        String text = hintOf(message)
                .map(hint -> message.substring(0, hint.start()) + ": " + hint.group(1) + message.substring(hint.end()))
                .orElse(message);
        for (String[] phrase : PHRASES) {
            text = replace(text, phrase[0], found -> found.group().replaceFirst(phrase[0], phrase[1]));
        }
        for (ErrorCode code : ErrorCode.values()) {
            if (text.contains(code.name())) {
                String prefix = namesCause(text.replaceFirst("(?s).*" + code + ": ", "")) ? "" : cause(code) + ": ";
                text = replace(text, code + "\\b(: )?", found -> found.group(1) == null ? cause(code) : prefix);
            }
        }
        return replace(
                text,
                "BLS_[A-Z]+\\b",
                found -> Arrays.stream(BulkLoadStatus.values())
                        .filter(status -> status.name().equals(found.group()))
                        .map(Progress::label)
                        .findFirst()
                        .orElse(found.group()));
    }

    /** Replaces the matches that begin a word, unless they are the user's text. */
    private String replace(String text, String regex, Function<MatchResult, String> replacement) {
        return Pattern.compile(WORD_START + "(?:" + regex + ")|" + QUOTED)
                .matcher(text)
                .replaceAll(found -> Matcher.quoteReplacement(
                        found.group().matches(QUOTED) || isArgument(found.group())
                                ? found.group()
                                : replacement.apply(found)));
    }

    private boolean isArgument(String text) {
        String word = text.replaceFirst(": $", "");
        return arguments.stream().anyMatch(argument -> argument.contains(word));
    }

    /** A name or path at the start keeps its case. A command, option or path at the end gets no period, so that it can be copied. */
    private String sentence(String text) {
        String first = text.split(" ", 2)[0];
        boolean isProse = first.matches("[a-z]+") && (first.equals("app") || arguments.lastIndexOf(first) < 1);
        return (isProse ? Character.toUpperCase(text.charAt(0)) + text.substring(1) : text)
                + (text.matches("(?s).*([.?:]|sluice [^']*|/\\S*)") ? "" : ".");
    }
}
