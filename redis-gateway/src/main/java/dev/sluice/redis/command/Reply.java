package dev.sluice.redis.command;

import dev.sluice.redis.resp.ReplyWriter;

/** The reply to one command. It is written after the command's reads have succeeded. */
@FunctionalInterface
public interface Reply {
    void write(ReplyWriter out);
}
