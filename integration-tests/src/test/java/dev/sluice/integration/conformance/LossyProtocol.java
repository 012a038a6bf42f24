package dev.sluice.integration.conformance;

import java.util.Random;
import org.apache.thrift.TException;
import org.apache.thrift.protocol.TBinaryProtocol;
import org.apache.thrift.protocol.TField;
import org.apache.thrift.transport.TTransport;

/** Writes random fields under an unknown field id, so that the reader drops them even if they are required. */
final class LossyProtocol extends TBinaryProtocol {
    private static final short UNKNOWN = 0x7ffe;

    private final Random random;

    LossyProtocol(TTransport out, Random random) {
        super(out);
        this.random = random;
    }

    @Override
    public void writeFieldBegin(TField field) throws TException {
        super.writeFieldBegin(random.nextInt(4) == 0 ? new TField(field.name, field.type, UNKNOWN) : field);
    }
}
