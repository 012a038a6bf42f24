package dev.sluice.meta.leader;

import java.util.Map;
import java.util.Set;
import org.apache.thrift.TBase;
import org.apache.thrift.TFieldIdEnum;
import org.apache.thrift.meta_data.FieldMetaData;

/** Sets the hint message of a Thrift reply, whose field name varies by reply type. */
final class ReplyHints {
    private static final Set<String> FIELDS = Set.of("hint", "hintMsg", "hintMessage");

    private ReplyHints() {}

    /** Sets the hint and returns the reply, which is unchanged if its type has no hint field. */
    @SuppressWarnings({"rawtypes", "unchecked"}) // Thrift exposes field metadata only by raw class
    static <R extends TBase<?, ?>> R with(R reply, String hint) {
        Map<TFieldIdEnum, FieldMetaData> fields = FieldMetaData.getStructMetaDataMap((Class) reply.getClass());
        for (TFieldIdEnum field : fields.keySet()) {
            if (FIELDS.contains(field.getFieldName())) {
                ((TBase) reply).setFieldValue(field, hint);
            }
        }
        return reply;
    }
}
