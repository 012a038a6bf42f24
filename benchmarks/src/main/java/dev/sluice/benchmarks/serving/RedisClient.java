package dev.sluice.benchmarks.serving;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.util.ArrayList;
import java.util.List;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.Pipeline;
import redis.clients.jedis.Response;

/** Reads from any server of the Redis protocol through Jedis: values with one MGET, and fields with a pipeline of HMGETs. */
final class RedisClient implements Store.Client {
    static final byte[] KEY_PREFIX = (Entities.APP + ":").getBytes(US_ASCII);

    private static final int TIMEOUT_MS = 60_000;

    private final Jedis jedis;
    private final boolean hasFields;
    private final byte[][] fields;

    RedisClient(int port, Entities data) {
        jedis = connect(port);
        hasFields = data.hasFields();
        fields = data.fields().toArray(new byte[0][]);
    }

    static Jedis connect(int port) {
        return new Jedis(RedisServer.HOST, port, TIMEOUT_MS);
    }

    @Override
    public byte[] keyPrefix() {
        return KEY_PREFIX;
    }

    @Override
    public Store.Values read(byte[][] keys) {
        if (!hasFields) {
            List<byte[]> values = jedis.mget(keys);
            return (position, field) -> values.get(position);
        }
        List<Response<List<byte[]>>> replies = new ArrayList<>(keys.length);
        try (Pipeline pipeline = jedis.pipelined()) {
            for (byte[] key : keys) {
                replies.add(pipeline.hmget(key, fields));
            }
        }
        List<List<byte[]>> hashes = replies.stream().map(Response::get).toList();
        return (position, field) -> hashes.get(position).get(field);
    }

    @Override
    public void close() {
        jedis.close();
    }
}
