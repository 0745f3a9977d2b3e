package io.tidemark.tools.check;

import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.CoordinationMembers;
import io.tidemark.coordination.Coordinations;
import io.tidemark.coordination.EnsembleMember;
import io.tidemark.tools.cli.CommandGroup;
import io.tidemark.tools.cli.ServiceOptions;
import io.tidemark.tools.cli.Subcommand;
import io.tidemark.tools.cli.UnitOptions;
import io.tidemark.tools.cli.UnusedSecurity;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.TypeConversionException;

/** The {@code tidemark coordination members} commands. */
@Command(
        name = "members",
        description = "Lists and changes the members of a running embedded ZooKeeper.",
        subcommands = {
            MembersCommand.ListMembers.class,
            MembersCommand.Add.class,
            MembersCommand.Remove.class,
            MembersCommand.Replace.class
        })
final class MembersCommand extends CommandGroup {
    private static final String START_FIRST =
            "Start its host first, with an empty member directory and a URI that lists it and a current member.";

    /** The argument {@code ID=HOST:PORT}. */
    record NewMember(int id, String address) {}

    /** Parses a {@link NewMember}. */
    static final class NewMemberConverter implements ITypeConverter<NewMember> {
        @Override
        public NewMember convert(String text) {
            if (!text.matches("\\d{1,9}=.+")) {
                throw new TypeConversionException("'" + text + "' is not ID=HOST:PORT, such as 4=h4:2181");
            }
            String[] parts = text.split("=", 2);
            return new NewMember(Integer.parseInt(parts[0]), parts[1]);
        }
    }

    /** Makes a change, and then prints the members. */
    abstract static class Action extends Subcommand implements Callable<Integer> {
        private static final int TIMEOUT_S_MAX = 600;

        @Parameters(index = "0", paramLabel = "URI", description = "A zk+embedded:// URI that lists a current member.")
        private String uri = "";

        @Mixin
        private ServiceOptions security = new ServiceOptions();

        @Option(
                names = "--timeout",
                paramLabel = "SECONDS",
                converter = UnitOptions.WholeSeconds.class,
                defaultValue = "30",
                description = "How long to wait for each step, such as 30 or 2m (default: ${DEFAULT-VALUE}).")
        private int timeoutS;

        abstract void change(CoordinationMembers members);

        @Override
        public Integer call() {
            if (timeoutS < 1 || timeoutS > TIMEOUT_S_MAX) {
                throw usageError("--timeout must be between 1 and " + TIMEOUT_S_MAX + ": timeout=" + timeoutS);
            }
            CoordinationConfig.Builder config =
                    CoordinationConfig.builder().clientName("members").operationTimeout(Duration.ofSeconds(timeoutS));
            if (this instanceof ListMembers) {
                new UnusedSecurity(err())
                        .warn(
                                security.given().stream()
                                        .filter("--credentials-file"::equals)
                                        .toList(),
                                "listing the members needs no login; 'tidemark coordination check' tests credentials");
            }
            CoordinationMembers members = Coordinations.members(
                    uri, security.forMembers(err()).applyTo(config).build());
            change(members);
            List<EnsembleMember> all = members.list();
            for (EnsembleMember member : all) {
                out().println(member.id() + "=" + member.address() + " "
                        + member.state().name().toLowerCase(Locale.ROOT));
            }
            if (all.size() % 2 == 0) {
                err().println(all.size() + " members tolerate no more failures than " + (all.size() - 1)
                        + "; add or remove one");
            }
            return 0;
        }
    }

    /** {@code members list}. */
    @Command(name = "list", description = "Prints each member and its state. Needs no quorum.")
    static final class ListMembers extends Action {
        @Override
        void change(CoordinationMembers members) {}
    }

    /** {@code members add}. */
    @Command(
            name = "add",
            description = {"Adds a member, and waits until it votes.", START_FIRST})
    static final class Add extends Action {
        @Parameters(
                index = "1",
                paramLabel = "ID=HOST:PORT",
                converter = NewMemberConverter.class,
                description = "The new member's broker id and address.")
        private NewMember added = new NewMember(0, "");

        @Override
        void change(CoordinationMembers members) {
            if (!members.add(added.id(), added.address())) {
                err().println("nothing to do: " + added.id() + " is a member already");
            }
        }
    }

    /** {@code members remove}. */
    @Command(name = "remove", description = "Removes a member, unless the others would have no quorum.")
    static final class Remove extends Action {
        @Parameters(index = "1", paramLabel = "ID", description = "The member's broker id.")
        private int id;

        @Override
        void change(CoordinationMembers members) {
            if (!members.remove(id)) {
                err().println("nothing to do: " + id + " is not a member");
            }
        }
    }

    /** {@code members replace}. */
    @Command(
            name = "replace",
            description = {"Removes a member and adds a new one.", START_FIRST})
    static final class Replace extends Action {
        @Parameters(index = "1", paramLabel = "OLD_ID", description = "The broker id of the member to remove.")
        private int oldId;

        @Parameters(
                index = "2",
                paramLabel = "ID=HOST:PORT",
                converter = NewMemberConverter.class,
                description = "The new member's broker id, which may be the same, and its address.")
        private NewMember added = new NewMember(0, "");

        @Override
        void change(CoordinationMembers members) {
            if (!members.replace(oldId, added.id(), added.address())) {
                err().println("nothing to do: " + added.id() + " is a member already");
            }
        }
    }
}
