package dev.sluice.integration.limits;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.sluice.common.Gpid;
import dev.sluice.common.HostPort;
import dev.sluice.common.rpc.FormatVersions;
import dev.sluice.common.rpc.Wire;
import dev.sluice.wire.WireLong;
import dev.sluice.wire.internal.Hello;
import dev.sluice.wire.internal.HelloReply;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.Socket;
import org.apache.thrift.TBase;
import org.apache.thrift.TException;
import org.apache.thrift.protocol.TBinaryProtocol;
import org.apache.thrift.protocol.TType;
import org.apache.thrift.transport.TIOStreamTransport;

/** A blocking connection that streams requests and discards reply bodies, so that the test needs little memory itself. */
final class TestConnection implements AutoCloseable {
    private static final int TIMEOUT_MS = 120_000;
    private static final int V0_HEADER_BYTES = 48;
    private static final int BUFFER_BYTES = 64 << 10;

    private final Socket socket;
    private final DataOutputStream out;
    private final DataInputStream in;
    private final Gpid gpid;

    TestConnection(HostPort server, Gpid gpid) throws IOException {
        this.gpid = gpid;
        socket = new Socket(server.host(), server.port());
        socket.setSoTimeout(TIMEOUT_MS);
        out = new DataOutputStream(new BufferedOutputStream(socket.getOutputStream(), BUFFER_BYTES));
        in = new DataInputStream(new BufferedInputStream(socket.getInputStream(), BUFFER_BYTES));
    }

    /** Performs the peer handshake. The first attempt only obtains the cluster id. */
    void sayHello(HostPort as) throws IOException, TException {
        HelloReply reply = new HelloReply().setClusterId("");
        for (int i = 0; i < 2; i++) {
            send(SampleRequests.HELLO, new Hello(FormatVersions.NEWEST, reply.getClusterId(), Wire.address(as), 1));
            in.readInt();
            in.skipNBytes(in.readInt() + 4); // the error and the message type
            in.skipNBytes(in.readInt() + 4 + 3); // the name, the sequence id and the field header
            reply.read(new TBinaryProtocol(new TIOStreamTransport(in)));
            in.readByte();
        }
    }

    void send(String taskCode, TBase<?, ?> request) throws IOException, TException {
        out.write("THFT".getBytes(UTF_8));
        for (int word : new int[] {0, V0_HEADER_BYTES, 0, 16 + taskCode.length() + sizeOf(request), 0}) {
            out.writeInt(word);
        }
        for (int word : new int[] {gpid.appId(), gpid.partitionIndex(), TIMEOUT_MS, 0, 0, 0, 0x80010001}) {
            out.writeInt(word);
        }
        out.writeInt(taskCode.length());
        out.write(taskCode.getBytes(UTF_8));
        out.writeInt(1);
        out.writeByte(request instanceof WireLong ? TType.I64 : TType.STRUCT);
        out.writeShort(1);
        request.write(protocol(out));
        out.writeByte(TType.STOP);
        out.flush();
    }

    /** The header error of the next reply. */
    String receive() throws IOException {
        int length = in.readInt();
        byte[] error = in.readNBytes(in.readInt());
        in.skipNBytes(length - 8L - error.length);
        return new String(error, UTF_8);
    }

    /** The encoded size of a struct, a string or an integer. */
    static int sizeOf(Object value) {
        if (!(value instanceof TBase<?, ?> struct)) {
            return Integer.BYTES + (value instanceof String text ? text.length() : 0);
        }
        DataOutputStream counter = new DataOutputStream(OutputStream.nullOutputStream());
        try {
            struct.write(protocol(counter));
        } catch (TException e) {
            throw new IllegalArgumentException(value.getClass() + " cannot be written", e);
        }
        return counter.size();
    }

    private static TBinaryProtocol protocol(OutputStream target) throws TException {
        TIOStreamTransport transport = new TIOStreamTransport(target);
        return new TBinaryProtocol(transport) {
            // Writes in chunks to avoid copying the whole string. All test strings are ASCII.
            @Override
            public void writeString(String text) throws TException {
                writeI32(text.length());
                for (int at = 0; at < text.length(); at += BUFFER_BYTES) {
                    transport.write(text.substring(at, Math.min(text.length(), at + BUFFER_BYTES))
                            .getBytes(UTF_8));
                }
            }
        };
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
