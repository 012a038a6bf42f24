package dev.sluice.meta.leader;

import java.util.Map;
import java.util.Set;
import org.apache.thrift.TBase;
import org.apache.thrift.TFieldIdEnum;
import org.apache.thrift.meta_data.FieldMetaData;

/** Accesses the hint and the error code of a Thrift reply, whose field names vary by reply type. */
final class ReplyHints {
    private static final Set<String> FIELDS = Set.of("hint", "hintMsg", "hintMessage");

    private ReplyHints() {}

    /** True if one of the reply's own fields has the value. */
    @SuppressWarnings({"rawtypes", "unchecked"}) // as below
    static boolean hasValue(TBase<?, ?> reply, Object value) {
        Map<TFieldIdEnum, FieldMetaData> fields = FieldMetaData.getStructMetaDataMap((Class) reply.getClass());
        return fields.keySet().stream().anyMatch(field -> value.equals(((TBase) reply).getFieldValue(field)));
    }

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
