package dev.sluice.dist;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.shell.cli.Spellings;
import dev.sluice.shell.load.LoadCommand;
import java.io.PrintWriter;
import java.io.StringWriter;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;
import picocli.CommandLine.Model.OptionSpec;

final class HelpTest {
    @Test
    void loadListsEveryOptionOnceAndThoseOfAFirstLoadFirst() {
        String help = help("load", "--help");
        String options = help.substring(help.indexOf("Usage:"));

        assertThat(help)
                .containsPattern("Usage: sluice load .*\\n\\S")
                .containsSubsequence("A first load:", "--hash-key=", "TLS:");
        for (OptionSpec option :
                new CommandLine(new LoadCommand()).getCommandSpec().options()) {
            String entry = " {2}(-\\w, | {4})--(\\[no-])?"
                    + Spellings.preferred(option).substring(2) + "([= ].*)?";
            assertThat(options.lines().filter(line -> line.matches(entry)))
                    .as(option.longestName())
                    .hasSize(1);
        }
        assertThat(help.lines()).allMatch(line -> line.length() <= 80);
    }

    @Test
    void theListOfCommandsLeadsWithLoadAndStatus() {
        assertThat(help("--help")).containsPattern("Commands:\\n  load .*\\n  status ");
    }

    private static String help(String... words) {
        StringWriter out = new StringWriter();
        assertThat(Sluice.run(new PrintWriter(out), new PrintWriter(out), words))
                .isZero();
        return out.toString();
    }
}
