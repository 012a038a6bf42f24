package dev.sluice.redis.command;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The state that commands give one connection: authentication, name and transaction. Commands change it in the order of their arrival. */
public final class Session {
    static final Step OK = reads -> out -> out.status("OK");

    private static final Step QUEUED = reads -> out -> out.status("QUEUED");
    private static final byte[] DEFAULT_USER = "default".getBytes(UTF_8);
    private static final List<String> HTTP_WORDS = List.of("post", "host:");
    private static final int NAME_BYTES_MAX = 1024;

    /** A written key takes far more memory than its argument. */
    private static final int WRITTEN_KEYS_MAX = 100_000;

    final ServerStats stats;
    private final Commands commands;
    private final Passwords passwords;
    private final long id;
    private final long transactionBytesMax;
    private final Runnable onWrongPassword;
    private final OwnWrites ownWrites = new OwnWrites();
    private String libraryName = "";
    private String libraryVersion = "";
    private ClientLibrary library = ClientLibrary.UNKNOWN;
    private boolean isAuthenticated;
    private boolean hasQuit;
    private boolean speaksHttp;
    private byte @Nullable [] name;

    /** Null outside a transaction. */
    private @Nullable List<Supplier<Step>> queued;

    private final List<byte[]> firstQueuedKeys = new ArrayList<>();
    private @Nullable Call lastCall;
    private long queuedBytes;
    private int queuedKeys;
    private boolean hasQueuedWrite;
    private boolean isAborted;

    public Session(
            Commands commands,
            ServerStats stats,
            Passwords passwords,
            long id,
            long transactionBytesMax,
            Runnable onWrongPassword) {
        this.commands = commands;
        this.stats = stats;
        this.passwords = passwords;
        this.id = id;
        this.transactionBytesMax = transactionBytesMax;
        this.onWrongPassword = onWrongPassword;
        this.isAuthenticated = !passwords.areRequired();
    }

    public boolean isAuthenticated() {
        return isAuthenticated;
    }

    public boolean mayWrite() {
        return commands.allowsWrites();
    }

    public ClientLibrary library() {
        return library;
    }

    /** The write was applied, or may have been. */
    public void onWritten(KeyWrite write) {
        ownWrites.add(commands.redisKeyOf(write.key()));
    }

    public boolean isInTransaction() {
        return queued != null;
    }

    public boolean hasQuit() {
        return hasQuit;
    }

    /** Whether a request was a line that only HTTP has. */
    public boolean speaksHttp() {
        return speaksHttp;
    }

    /** The memory of the commands in the open transaction. */
    public long queuedBytes() {
        return queuedBytes;
    }

    public String clientName() {
        return name == null ? "" : new String(name, UTF_8);
    }

    /** Hands over the command that was just accepted; null if it was unknown, malformed or unauthenticated. */
    public @Nullable Call takeCall() {
        Call call = lastCall;
        lastCall = null;
        return call;
    }

    /** Applies the request to this session, and returns the step that replies to it. */
    public Step accept(byte[][] request, long bytes) {
        Arguments args = new Arguments(request);
        Commands.Command command = commands.find(args);
        speaksHttp |= command == null && HTTP_WORDS.contains(args.keyword(0));
        if (!isAuthenticated && (command == null || command.kind().needsAuthentication())) {
            return refuse("NOAUTH Authentication required.");
        }
        if (command == null) {
            return refuse(args, commands.refusal(args));
        }
        String malformed = Commands.checkForm(command, args);
        if (malformed != null) {
            return refuse(args, malformed);
        }
        Call call = Call.of(command, args, queued != null);
        lastCall = call;
        boolean writes = hasQueuedWrite || command.kind() == Commands.Kind.WRITE;
        if (writes
                && queuedKeys + command.keyCount(args) > WRITTEN_KEYS_MAX
                && command.kind().isQueued()) {
            return refuse(
                    args,
                    "ERR a command or transaction that writes may name at most " + WRITTEN_KEYS_MAX
                            + " keys: split it");
        }
        if (queued == null || !command.kind().isQueued()) {
            return unlessOversized(run(command, args));
        }
        if (queuedBytes + bytes > transactionBytesMax) {
            return refuse(
                    args,
                    "ERR the transaction exceeds request_bytes_max, " + transactionBytesMax
                            + " bytes: split it, or use a pipeline without MULTI");
        }
        queued.add(() -> run(command, args));
        for (byte[] key : call.keys) {
            if (firstQueuedKeys.size() < Call.KEYS_MAX) {
                firstQueuedKeys.add(key);
            }
        }
        queuedBytes += bytes;
        queuedKeys += command.keyCount(args);
        hasQueuedWrite = writes;
        return QUEUED;
    }

    private Step run(Commands.Command command, Arguments args) {
        try {
            Step step = command.action().accept(this, args);
            if (command.kind() != Commands.Kind.READ || !commands.allowsWrites()) {
                return step;
            }
            // Decide when the read runs, because the outcome of earlier writes is unknown until then.
            return reads -> (ownWrites.mayAffect(command, args)
                            ? commands.ofPrimaries(args).action().accept(this, args)
                            : step)
                    .plan(reads);
        } catch (CommandException | IllegalArgumentException e) {
            commands.onRefused(args);
            return Step.failing((e instanceof CommandException ? "" : "ERR ") + e.getMessage());
        }
    }

    private Step unlessOversized(Step step) {
        String error = step instanceof WriteStep write ? write.findOversizedKey() : null;
        if (error == null) {
            return step;
        }
        commands.onFailedWrite();
        return Step.failing("ERR " + error);
    }

    private Step refuse(Arguments args, String error) {
        commands.onRefused(args);
        return refuse(error);
    }

    private Step refuse(String error) {
        isAborted = queued != null;
        return Step.failing(error);
    }

    Step multi() {
        if (queued != null) {
            return refuse("ERR MULTI calls can not be nested");
        }
        queued = new ArrayList<>();
        return OK;
    }

    Step exec() {
        List<Supplier<Step>> transaction = queued;
        if (transaction == null) {
            return Step.failing("ERR EXEC without MULTI");
        }
        boolean wasAborted = isAborted;
        lastCall = new Call("exec", List.copyOf(firstQueuedKeys), queuedKeys - firstQueuedKeys.size(), !wasAborted);
        endTransaction();
        if (wasAborted) {
            return Step.failing("EXECABORT Transaction discarded because of previous errors.");
        }
        List<Step> steps = transaction.stream().map(Supplier::get).toList();
        return commands.allowsWrites() ? Transaction.of(steps) : Transaction.ofSeparate(steps);
    }

    Step discard() {
        if (queued == null) {
            return Step.failing("ERR DISCARD without MULTI");
        }
        endTransaction();
        return OK;
    }

    private void endTransaction() {
        queued = null;
        queuedBytes = 0;
        queuedKeys = 0;
        firstQueuedKeys.clear();
        hasQueuedWrite = false;
        isAborted = false;
    }

    Step reset() {
        endTransaction();
        name = null;
        isAuthenticated = !passwords.areRequired();
        return reads -> out -> {
            out.useProtocol(2);
            out.status("RESET");
        };
    }

    Step quit() {
        hasQuit = true;
        return OK;
    }

    Step auth(Arguments args) {
        if (args.size() > 3) {
            throw CommandException.syntax();
        }
        if (args.size() == 2 && !passwords.areRequired()) {
            return Step.failing("ERR AUTH <password> called without any password configured for the default user.");
        }
        authenticate(args.size() == 3 ? args.get(1) : DEFAULT_USER, args.get(args.size() - 1));
        return OK;
    }

    private void authenticate(byte[] user, byte[] password) {
        if (!passwords.accept(password) || !Arrays.equals(user, DEFAULT_USER)) {
            onWrongPassword.run();
            throw new CommandException("WRONGPASS invalid username-password pair or user is disabled.");
        }
        isAuthenticated = true;
    }

    Step hello(Arguments args) {
        long version = args.size() == 1 ? 0 : args.integer(1, "ERR Protocol version is not an integer or out of range");
        if (args.size() > 1 && version != 2 && version != 3) {
            return Step.failing("NOPROTO unsupported protocol version");
        }
        byte[] newName = name;
        for (int at = 2; at < args.size(); at++) {
            if (args.keyword(at).equals("auth") && at + 2 < args.size()) {
                authenticate(args.get(at + 1), args.get(at + 2));
                at += 2;
            } else if (args.keyword(at).equals("setname") && at + 1 < args.size()) {
                newName = checkedName(args.get(++at));
            } else {
                return Step.failing("ERR Syntax error in HELLO: expected AUTH user password, or SETNAME name");
            }
        }
        if (!isAuthenticated) {
            return Step.failing("NOAUTH HELLO must be called with the client already authenticated, or with AUTH");
        }
        name = newName;
        return reads -> out -> {
            out.useProtocol(version == 0 ? out.protocol() : (int) version);
            out.map(7);
            List.of("server", "redis", "version", ServerCommands.REDIS_VERSION, "proto")
                    .forEach(out::bulk);
            out.integer(out.protocol());
            out.bulk("id");
            out.integer(id);
            List.of("mode", "standalone", "role", "master", "modules").forEach(out::bulk);
            out.array(0);
        };
    }

    Step client(Arguments args) {
        String subcommand = args.keyword(1);
        if (subcommand.equals("setname")) {
            name = checkedName(args.get(2));
        }
        if (subcommand.equals("setinfo")) {
            libraryName = args.keyword(2).equals("lib-name") ? args.keyword(3) : libraryName;
            libraryVersion = args.keyword(2).equals("lib-ver") ? args.keyword(3) : libraryVersion;
            library = ClientLibrary.of(libraryName, libraryVersion);
        }
        byte[] current = name;
        return switch (subcommand) {
            case "id" -> reads -> out -> out.integer(id);
            case "getname" -> reads -> out -> out.bulk(current);
            default -> OK;
        };
    }

    private static byte @Nullable [] checkedName(byte[] name) {
        for (byte next : name) {
            if (next < '!' || next > '~') {
                throw new CommandException("ERR Client names cannot contain spaces, newlines or special characters.");
            }
        }
        if (name.length > NAME_BYTES_MAX) {
            throw new CommandException("ERR the client name exceeds the limit of " + NAME_BYTES_MAX + " bytes");
        }
        return name.length == 0 ? null : name;
    }
}
