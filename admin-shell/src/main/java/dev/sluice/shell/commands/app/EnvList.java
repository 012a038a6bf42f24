package dev.sluice.shell.commands.app;

import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Parses {@code a=1,b=x,y}. A comma ends a value only before the next {@code name=}, and never inside quotes around the whole value. */
record EnvList(Map<String, String> envs) {
    private static final Pattern ENV =
            Pattern.compile("\\G([^,=]+)=(?:\"([^\"]*)\"|'([^']*)'|(.*?))(?:,(?=[^,=]+=)|,?\\z)", Pattern.DOTALL);

    static final class Converter implements ITypeConverter<EnvList> {
        @Override
        public EnvList convert(String text) {
            Map<String, String> envs = new TreeMap<>();
            Matcher env = ENV.matcher(text);
            while (env.find()) {
                envs.put(env.group(1), env.group(env.start(2) >= 0 ? 2 : env.start(3) >= 0 ? 3 : 4));
            }
            if (envs.isEmpty()) {
                throw new TypeConversionException("'" + text + "': expected <key>=<value>");
            }
            return new EnvList(envs);
        }
    }
}
