package io.tidemark.tools.cli;

import io.tidemark.text.Spelling;
import io.tidemark.tools.system.Directories;
import io.tidemark.tools.system.Terminal;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.function.BooleanSupplier;
import picocli.CommandLine;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.IExecutionExceptionHandler;
import picocli.CommandLine.IParameterExceptionHandler;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.UnmatchedArgumentException;

/** Converts a command's exception into an error message and an exit code. */
public final class Errors implements IExecutionExceptionHandler, IParameterExceptionHandler {
    private final Terminal terminal;
    private final BooleanSupplier debug;

    public Errors(Terminal terminal, BooleanSupplier debug) {
        this.terminal = terminal;
        this.debug = debug;
    }

    @Override
    public int handleParseException(ParameterException e, String[] args) {
        String command = e.getCommandLine().getCommandSpec().qualifiedName();
        report(command + ": " + e.getMessage() + suggestion(e) + "; see '" + command + " --help'", e, List.of(args));
        return ExitCode.USAGE;
    }

    /** Suggests a known name within two edits of an unknown argument. */
    private static String suggestion(ParameterException e) {
        if (!(e instanceof UnmatchedArgumentException unmatched)
                || unmatched.getUnmatched().isEmpty()) {
            return "";
        }
        String word = unmatched.getUnmatched().get(0);
        return Spelling.nearest(word, unmatched.getSuggestions(), 2)
                .map(known -> " (did you mean '" + known + "'?)")
                .orElse("");
    }

    @Override
    public int handleExecutionException(Exception e, CommandLine line, ParseResult parsed) {
        report(line.getCommandSpec().qualifiedName() + ": " + describe(e), e, parsed.expandedArgs());
        return ExitCode.SOFTWARE;
    }

    private void report(String text, Exception e, List<String> args) {
        terminal.out().flush();
        terminal.err().println(SafeText.escape(UriCredentials.hide(text, args)));
        for (Throwable suppressed : e.getSuppressed()) {
            terminal.err().println("also: " + SafeText.escape(UriCredentials.hide(describe(suppressed), args)));
        }
        if (debug.getAsBoolean()) {
            StringWriter trace = new StringWriter();
            e.printStackTrace(new PrintWriter(trace));
            terminal.err().print(UriCredentials.hide(trace.toString(), args));
        }
    }

    /** Returns the message for the user, unwrapping the exceptions of futures. */
    static String describe(Throwable failure) {
        Throwable e = failure;
        while ((e instanceof CompletionException || e instanceof ExecutionException) && e.getCause() != null) {
            e = e.getCause();
        }
        if (e instanceof IOException io) {
            String text = Directories.describe(io);
            return io instanceof java.nio.file.FileSystemException file && file.getFile() != null
                    ? text + ": path=" + file.getFile() + Directories.ownerIfDenied(file)
                    : text;
        }
        String message = e.getMessage();
        boolean isOurs = e.getClass().getName().startsWith("io.tidemark.") || e instanceof IllegalArgumentException;
        if (message == null || !isOurs) {
            return "unexpected error: " + e + "; run again with --debug for the stack trace and report it";
        }
        return message;
    }
}
