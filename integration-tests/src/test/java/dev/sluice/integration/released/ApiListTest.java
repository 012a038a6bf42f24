package dev.sluice.integration.released;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.client.AdminClient;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Type;
import java.util.List;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** A type becomes API only by a line in {@code docs/java-api.txt}, never by appearing in the signature of a listed type. */
final class ApiListTest {
    private static final Pattern OUR_TYPE = Pattern.compile("dev\\.sluice(\\.[a-z0-9]+)+\\.[A-Z]\\w*");

    /** Releases published these signatures before the list existed. Add nothing here. */
    private static final Set<String> RELEASED_EXPOSURES = Set.of(
            "InputFiles exposes dev.sluice.bulkload.build.BlockReading",
            "InputFiles exposes dev.sluice.bulkload.build.RowBlock",
            "FileSetResharder exposes dev.sluice.bulkload.transfer.PartitionCopies",
            "InputFiles exposes dev.sluice.bulkload.build.BlockSource",
            "PartitionUpload exposes dev.sluice.bulkload.transfer.TransferThrottle",
            "PartitionUpload exposes dev.sluice.common.time.Clock",
            "SstMerge exposes dev.sluice.bulkload.rows.RowCursor",
            "SluiceClient exposes dev.sluice.common.rpc.RpcClient",
            "ProcessorTurns exposes dev.sluice.common.time.Clock");

    @Test
    void everyListedTypeIsPublic() throws Exception {
        List<String> types = ApiList.read().types();

        assertThat(types).contains(AdminClient.class.getName()).isSorted().doesNotHaveDuplicates();
        for (String name : types) {
            assertThat(load(name)).isPublic();
        }
    }

    @Test
    void listedTypesExposeNoInternalType() throws Exception {
        ApiList api = ApiList.read();
        List<String> exposures = api.types().stream()
                .map(ApiListTest::load)
                .flatMap(type -> signatures(type)
                        .flatMap(signature -> OUR_TYPE.matcher(signature).results())
                        .map(MatchResult::group)
                        .filter(name -> !api.contains(name))
                        .map(name -> type.getSimpleName() + " exposes " + name))
                .distinct()
                .toList();

        assertThat(exposures)
                .as("keep the internal type out of public signatures, or publish it in docs/java-api.txt")
                .containsExactlyInAnyOrderElementsOf(RELEASED_EXPOSURES);
    }

    /** Everything that a program can see of a type and of its nested types. */
    private static Stream<String> signatures(Class<?> type) {
        return Stream.of(
                        Stream.ofNullable(type.getGenericSuperclass()).map(Type::getTypeName),
                        Stream.of(type.getGenericInterfaces()).map(Type::getTypeName),
                        Stream.of(type.getDeclaredConstructors())
                                .filter(each -> isVisible(each.getModifiers()))
                                .map(Constructor::toGenericString),
                        Stream.of(type.getDeclaredMethods())
                                .filter(each -> isVisible(each.getModifiers()))
                                .map(Method::toGenericString),
                        Stream.of(type.getDeclaredFields())
                                .filter(each -> isVisible(each.getModifiers()))
                                .map(Field::toGenericString),
                        Stream.of(type.getDeclaredClasses())
                                .filter(each -> isVisible(each.getModifiers()))
                                .flatMap(ApiListTest::signatures))
                .flatMap(each -> each);
    }

    private static boolean isVisible(int modifiers) {
        return Modifier.isPublic(modifiers) || Modifier.isProtected(modifiers);
    }

    private static Class<?> load(String name) {
        try {
            return Class.forName(name, false, ApiListTest.class.getClassLoader());
        } catch (ClassNotFoundException e) {
            throw new AssertionError(name + " is listed in docs/java-api.txt and does not exist", e);
        }
    }
}
