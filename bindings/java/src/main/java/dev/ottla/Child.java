package dev.ottla;

import java.io.BufferedReader;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** A process of ottla. It ends when its stdin does, so also when this JVM is killed. */
final class Child {
    private static final int MAX_OUTPUT = 8000;
    private final Process process;
    /** The line that says "ready", or null when the output ends without it. */
    private final CompletableFuture<String> ready = new CompletableFuture<>();
    private final StringBuffer output = new StringBuffer();

    /** Runs ottla until it says "ready" or ends well. Throws {@link OttlaException} with the reason of any other end. */
    static Child start(List<String> arguments, Map<String, String> variables) {
        String named = System.getenv().getOrDefault("OTTLA_NODE", "");
        try {
            Unpacked ottla = Unpacked.find("ottla");
            Unpacked packed = named.isEmpty() ? Unpacked.find("node-" + platform()) : null;
            if (packed == null) return start(named.isEmpty() ? "node" : named, ottla, arguments, variables, null);
            packed.repair();
            String node = packed.directory().resolve(Unpacked.IS_WINDOWS ? "node.exe" : "node").toString();
            try {
                return start(node, ottla, arguments, variables, null);
            } catch (OttlaException failure) {
                if (Thread.currentThread().isInterrupted() || runs(node)) throw failure;
                return start("node", ottla, arguments, variables, node);
            }
        } catch (IOException e) {
            throw OttlaException.unavailable("ottla cannot unpack its files: " + e, e);
        }
    }

    private static Child start(String node, Unpacked ottla, List<String> arguments, Map<String, String> variables, String unusable) throws IOException {
        Child child = new Child(node, ottla.directory(), arguments, variables, unusable);
        // The check of the files takes no time while Node starts.
        try {
            if (ottla.repair()) {
                child.close();
                child = new Child(node, ottla.directory(), arguments, variables, unusable);
            }
        } catch (IOException e) {
            child.close();
            throw e;
        }
        child.await();
        return child;
    }

    private static boolean runs(String node) {
        try {
            return new ProcessBuilder(node, "--version").redirectErrorStream(true).redirectOutput(Redirect.DISCARD).start().onExit().join().exitValue() == 0;
        } catch (IOException e) {
            return false;
        }
    }

    /** @param unusable the packed Node that has failed before, or null */
    private Child(String node, Path ottla, List<String> arguments, Map<String, String> variables, String unusable) {
        List<String> command = new ArrayList<>(List.of(node, ottla.resolve("start.cjs").toString()));
        arguments.forEach(argument -> command.add(Http.encode(argument)));
        ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
        // These variables are meant for the user's own programs, but the broker would take them as its settings.
        builder.environment().keySet().removeIf(name -> name.matches("KAFKA_.*|NODE_OPTIONS|OTTLA_USERS"));
        if (!usesOtherKafka()) builder.environment().remove("OTTLA_COMMAND_CONFIG");
        builder.environment().putAll(variables);
        try {
            process = builder.start();
        } catch (IOException e) {
            if (unusable != null)
                throw OttlaException.unavailable("ottla needs Node 20 or newer, but PATH has none, and " + unusable + " cannot be run. If its directory is"
                        + " mounted noexec, set XDG_CACHE_HOME to another one. With musl, as on Alpine, or an old glibc, install Node.", e);
            if (!node.equals("node")) throw OttlaException.unavailable("OTTLA_NODE names " + node + ", which cannot be run."
                    + " Set it to the program of Node 20 or newer, or unset it.", e);
            throw OttlaException.unavailable("ottla needs Node 20 or newer, but PATH has none. Install Node, or set OTTLA_NODE to its path."
                    + " An IDE or a Gradle daemon may have another PATH than your terminal.", e);
        }
        Thread reader = new Thread(this::readOutput, "ottla-output");
        reader.setDaemon(true);
        reader.start();
    }

    static boolean usesOtherKafka() { return !System.getenv().getOrDefault("OTTLA_USE", "").isEmpty(); }

    private static String platform() {
        String system = System.getProperty("os.name").startsWith("Mac") ? "macos" : Unpacked.IS_WINDOWS ? "windows" : "linux";
        return system + "-" + System.getProperty("os.arch").replaceAll("amd64|x86_64", "x64").replace("aarch64", "arm64");
    }

    private void readOutput() {
        try (BufferedReader lines = process.inputReader(StandardCharsets.UTF_8)) {
            for (String line; (line = lines.readLine()) != null; ) {
                if (line.startsWith("{\"event\":\"ready\"")) ready.complete(line);
                // An error arrives as text, too.
                else if (line.startsWith("{\"error\":")) continue;
                // The jar never has the native packages, so their absence explains no failure.
                else if (!line.contains("native package") && !line.contains("file locks do not work")) output.append(line).append('\n');
                output.delete(0, Math.max(0, output.length() - MAX_OUTPUT));
            }
        } catch (IOException e) {
            output.append(e);
        }
        ready.complete(null);
    }

    /** Returns the line that says "ready", or null when the process has ended well without it. */
    String readyLine() { return ready.join(); }

    private void await() {
        try {
            if (ready.get(5, TimeUnit.MINUTES) != null || process.waitFor() == 0) return;
            throw OttlaException.unavailable(output.isEmpty() ? "ottla has ended with code " + process.exitValue() : output(), null);
        } catch (InterruptedException | ExecutionException | TimeoutException e) {
            process.destroy();
            if (e instanceof InterruptedException) Thread.currentThread().interrupt();
            throw OttlaException.unavailable("the wait for ottla has ended with " + e + "\n" + output(), e);
        }
    }

    String output() { return output.toString().strip(); }

    void close() {
        try {
            process.getOutputStream().close();
            if (!process.waitFor(1, TimeUnit.MINUTES)) process.destroyForcibly();
        } catch (IOException e) {
            process.destroy();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
