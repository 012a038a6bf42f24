package dev.sluice.redis.command;

import static dev.sluice.common.rpc.EntityOperations.IF_ABSENT;
import static dev.sluice.common.rpc.EntityOperations.IF_EARLIER;
import static dev.sluice.common.rpc.EntityOperations.IF_LATER;
import static dev.sluice.common.rpc.EntityOperations.IF_PRESENT;
import static dev.sluice.common.rpc.EntityOperations.KEEPS_EXPIRY;
import static dev.sluice.common.rpc.EntityOperations.RELATIVE;
import static dev.sluice.common.rpc.EntityOperations.RETURNS_VALUES;

import dev.sluice.client.Row;
import dev.sluice.common.data.StoredValue;
import dev.sluice.common.rpc.EntityOperations;
import dev.sluice.common.time.Clock;
import dev.sluice.redis.command.KeyCommands.Expiry;
import dev.sluice.wire.data.EntityOperationType;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Translates the write commands into entity operations, which the primaries evaluate.
 *
 * @param onFailure called for each command that gets an error
 */
record WriteCommands(Keyspace keyspace, Clock clock, Runnable onFailure) {
    private static final List<byte[]> STRING_ROW = List.of(new byte[0]);
    private static final Instant LATEST_EXPIRY =
            Instant.ofEpochSecond(StoredValue.EXPIRY_EPOCH_UNIX_SECONDS + 0xffff_ffffL);
    private static final Reply OK = out -> out.status("OK");
    private static final Map<String, Expiry> SET_EXPIRIES = Map.of(
            "ex",
            Expiry.SECONDS_LEFT,
            "px",
            Expiry.MILLISECONDS_LEFT,
            "exat",
            Expiry.UNIX_SECONDS,
            "pxat",
            Expiry.UNIX_MILLISECONDS);
    private static final Map<String, Integer> CONDITIONS =
            Map.of("nx", IF_ABSENT, "xx", IF_PRESENT, "gt", IF_LATER, "lt", IF_EARLIER);

    Step set(Arguments args) {
        List<byte[]> values = List.of(args.get(2));
        String condition = "";
        String expiry = "";
        int expiryAt = 0;
        boolean gets = false;
        for (int at = 3; at < args.size(); at++) {
            String option = args.keyword(at);
            boolean hasValue = at + 1 < args.size();
            if (option.equals("get")) {
                gets = true;
            } else if (option.equals("nx")
                    || option.equals("xx")
                    || (option.equals("ifeq") && hasValue && condition.isEmpty())) {
                condition = choose(condition, option);
                values = option.equals("ifeq") ? List.of(args.get(2), args.get(++at)) : values;
            } else if (option.equals("keepttl") || (SET_EXPIRIES.containsKey(option) && hasValue)) {
                expiry = choose(expiry, option);
                expiryAt = option.equals("keepttl") ? 0 : ++at;
            } else {
                throw CommandException.syntax();
            }
        }
        Expiry form = SET_EXPIRIES.get(expiry);
        int flags = CONDITIONS.getOrDefault(condition, 0)
                | (gets ? RETURNS_VALUES : 0)
                | (expiry.equals("keepttl") ? KEEPS_EXPIRY : 0)
                | (form == null ? 0 : flagOf(form));
        Operation set = operation(
                args,
                EntityOperationType.SET_STRING,
                values,
                form == null ? 0 : timeMs(args, expiryAt, form, 1),
                flags);
        if (gets) {
            return step(
                    List.of(set),
                    out -> out.bulk(
                            set.rows().stream().findFirst().map(Row::value).orElse(null)));
        }
        return step(List.of(set), out -> {
            if (set.number() == 0) {
                out.nil();
            } else {
                OK.write(out);
            }
        });
    }

    /** An option may be repeated, but excludes the others of its group. */
    private static String choose(String before, String option) {
        if (!before.isEmpty() && !before.equals(option)) {
            throw CommandException.syntax();
        }
        return option;
    }

    Step setex(Arguments args, Expiry form) {
        return step(
                List.of(operation(
                        args, EntityOperationType.SET_STRING, args.from(3), timeMs(args, 2, form, 1), RELATIVE)),
                OK);
    }

    Step setnx(Arguments args) {
        return number(operation(args, EntityOperationType.SET_STRING, args.from(2), 0, IF_ABSENT));
    }

    Step mset(Arguments args) {
        List<byte[]> pairs = pairs(args, 1);
        List<Operation> sets = new ArrayList<>();
        for (int at = 0; at < pairs.size(); at += 2) {
            sets.add(new Operation(
                    keyspace.resolve(pairs.get(at)), EntityOperationType.SET_STRING, List.of(pairs.get(at + 1)), 0, 0));
        }
        return step(sets, OK);
    }

    Step hset(Arguments args) {
        return number(operation(args, EntityOperationType.SET_FIELDS, pairs(args, 2), 0, 0));
    }

    Step hmset(Arguments args) {
        return step(List.of(operation(args, EntityOperationType.SET_FIELDS, pairs(args, 2), 0, 0)), OK);
    }

    Step hsetnx(Arguments args) {
        return number(operation(args, EntityOperationType.SET_FIELDS, args.from(2), 0, IF_ABSENT));
    }

    Step hdel(Arguments args) {
        return number(operation(args, EntityOperationType.REMOVE_FIELDS, args.from(2), 0, 0));
    }

    Step del(Arguments args) {
        List<Operation> deletes = args.from(1).stream()
                .map(key -> new Operation(keyspace.resolve(key), EntityOperationType.DELETE, List.of(), 0, 0))
                .toList();
        return step(
                deletes,
                out -> out.integer(deletes.stream().mapToLong(Operation::number).sum()));
    }

    Step increment(Arguments args, int sign) {
        long amount = args.size() == 2 ? 1 : args.integer(2);
        if (sign < 0 && amount == Long.MIN_VALUE) {
            throw new CommandException("ERR decrement would overflow");
        }
        return number(operation(args, EntityOperationType.INCREMENT, STRING_ROW, sign * amount, 0));
    }

    Step hincrby(Arguments args) {
        EntityOperations.requireField(args.get(2));
        return number(operation(args, EntityOperationType.INCREMENT, List.of(args.get(2)), args.integer(3), 0));
    }

    Step incrbyfloat(Arguments args) {
        return addFloat(args, List.of(STRING_ROW.get(0), args.get(2)));
    }

    Step hincrbyfloat(Arguments args) {
        EntityOperations.requireField(args.get(2));
        return addFloat(args, args.from(2));
    }

    private Step addFloat(Arguments args, List<byte[]> sortKeyAndAmount) {
        Operation add = operation(args, EntityOperationType.INCREMENT_FLOAT, sortKeyAndAmount, 0, 0);
        return step(List.of(add), out -> out.bulk(add.rows().get(0).value()));
    }

    Step expire(Arguments args, Expiry form) {
        int flags = 0;
        for (int at = 3; at < args.size(); at++) {
            Integer flag = CONDITIONS.get(args.keyword(at));
            if (flag == null) {
                throw new CommandException("ERR Unsupported option " + args.printed(at));
            }
            flags |= flag;
        }
        if (((flags & IF_ABSENT) != 0 && flags != IF_ABSENT)
                || ((flags & IF_LATER) != 0 && (flags & IF_EARLIER) != 0)) {
            throw new CommandException("ERR NX excludes XX, GT and LT, and GT excludes LT");
        }
        return number(operation(
                args,
                EntityOperationType.EXPIRE,
                List.of(),
                timeMs(args, 2, form, Long.MIN_VALUE),
                flags | flagOf(form)));
    }

    Step persist(Arguments args) {
        return number(operation(args, EntityOperationType.PERSIST, List.of(), 0, 0));
    }

    private long timeMs(Arguments args, int index, Expiry form, long minimum) {
        long time = args.integer(index);
        long unitMs = form == Expiry.SECONDS_LEFT || form == Expiry.UNIX_SECONDS ? 1000 : 1;
        long maximumMs = LATEST_EXPIRY.toEpochMilli() - (flagOf(form) == RELATIVE ? clock.wallMs() : 0);
        boolean isTooLate = time > maximumMs / unitMs;
        if (isTooLate || time < Math.max(minimum, Long.MIN_VALUE / unitMs)) {
            throw new CommandException("ERR invalid expire time in '" + args.keyword(0) + "' command"
                    + (isTooLate ? ": a row cannot expire after " + LATEST_EXPIRY : ""));
        }
        return time * unitMs;
    }

    private static int flagOf(Expiry form) {
        return form == Expiry.SECONDS_LEFT || form == Expiry.MILLISECONDS_LEFT ? RELATIVE : 0;
    }

    private static List<byte[]> pairs(Arguments args, int first) {
        if ((args.size() - first) % 2 != 0) {
            throw CommandException.arity(args.keyword(0));
        }
        return args.from(first);
    }

    private Operation operation(
            Arguments args, EntityOperationType type, List<byte[]> arguments, long number, int flags) {
        return new Operation(keyspace.resolve(args.get(1)), type, arguments, number, flags);
    }

    private Step number(Operation operation) {
        return step(List.of(operation), out -> out.integer(operation.number()));
    }

    private Step step(List<Operation> operations, Reply success) {
        return new WriteStep(operations, reads -> out -> {
            for (Operation each : operations) {
                String error = each.error();
                if (error != null) {
                    onFailure.run();
                    out.error(
                            operations.size() == 1
                                    ? error
                                    : error + " (for hash key '" + Arguments.printed(each.key.hashKey())
                                            + "'; the command's other keys may have been written)");
                    return;
                }
            }
            success.write(out);
        });
    }
}
