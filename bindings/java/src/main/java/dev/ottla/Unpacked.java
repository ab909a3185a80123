package dev.ottla;

import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;

/** Unpacks ottla and Node from their jars into the user's cache, once for each content. */
record Unpacked(String name, Path directory) {
    static final boolean IS_WINDOWS = System.getProperty("os.name").startsWith("Windows");

    /** Returns the files of the resource NAME.zip, or null when no jar has it. */
    static Unpacked find(String name) throws IOException {
        Unpacked found;
        try (InputStream id = resource(name + ".id")) {
            if (id == null) return null;
            found = new Unpacked(name, cache().resolve(name + "-" + new String(id.readAllBytes(), StandardCharsets.UTF_8)));
        }
        if (!Files.exists(found.directory)) found.repair();
        return found;
    }

    /** Brings back the files that are missing or cut, as cleaners of temporary directories leave them. Returns false when all were there. */
    boolean repair() throws IOException {
        if (damagedFiles().isEmpty()) return false;
        // A file lock keeps only other processes out. A constant string is the same object for all class loaders.
        synchronized ("dev.ottla.Unpacked") {
            try (FileChannel lock = FileChannel.open(directory.resolveSibling("lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
                lock.lock();
                List<String> damaged = damagedFiles();
                if (damaged.isEmpty()) return true;
                Path fresh = unpack(name, directory.resolveSibling("unfinished"));
                if (!Files.exists(directory)) {
                    Files.move(fresh, directory);
                    return true;
                }
                // Other brokers may run from this directory, so the good files stay in their place.
                for (String file : damaged) {
                    Files.createDirectories(directory.resolve(file).getParent());
                    Files.move(fresh.resolve(file), directory.resolve(file), StandardCopyOption.ATOMIC_MOVE);
                }
                remove(fresh);
            }
        }
        return true;
    }

    /** NAME.sizes has a line with the size and the path of each file. Node's artifact of an earlier release lacks it. */
    private List<String> damagedFiles() throws IOException {
        try (InputStream sizes = resource(name + ".sizes")) {
            if (sizes == null) return Files.exists(directory) ? List.of() : List.of(".");
            List<String> damaged = new ArrayList<>();
            for (String line : new String(sizes.readAllBytes(), StandardCharsets.UTF_8).split("\n")) {
                String[] parts = line.split(" ", 2);
                File file = directory.resolve(parts[1]).toFile();
                if (!file.isFile() || file.length() != Long.parseLong(parts[0])) damaged.add(parts[1]);
            }
            return damaged;
        }
    }

    /** On the module path, the loader looks for this package only in its own module and on the class path. Node's artifact may be another module. */
    private static InputStream resource(String file) throws IOException {
        InputStream found = Unpacked.class.getClassLoader().getResourceAsStream("dev/ottla/" + file);
        ModuleLayer layer = Unpacked.class.getModule().getLayer();
        if (layer != null) for (Module module : layer.modules()) if (found == null) found = module.getResourceAsStream("dev/ottla/" + file);
        return found;
    }

    private static void remove(Path directory) throws IOException {
        try (Stream<Path> content = Files.walk(directory)) {
            for (Path path : content.sorted(Comparator.reverseOrder()).toList()) Files.delete(path);
        }
    }

    private static Path unpack(String name, Path directory) throws IOException {
        remove(Files.createDirectories(directory));
        try (ZipInputStream zip = new ZipInputStream(resource(name + ".zip"))) {
            for (ZipEntry entry; (entry = zip.getNextEntry()) != null; ) {
                if (entry.isDirectory()) continue;
                Path file = directory.resolve(entry.getName());
                Files.createDirectories(file.getParent());
                Files.copy(zip, file);
                if (entry.getName().equals("node")) file.toFile().setExecutable(true);
            }
        }
        return directory;
    }

    private static Path cache() throws IOException {
        Path named = Path.of(System.getenv().getOrDefault("XDG_CACHE_HOME", ""));
        if (IS_WINDOWS && !named.isAbsolute()) named = Path.of(System.getenv().getOrDefault("LOCALAPPDATA", ""));
        Path parent = named.isAbsolute() ? named : Path.of(System.getProperty("user.home"), ".cache");
        try {
            if (parent.isAbsolute()) return privateDirectory(Files.createDirectories(parent).resolve("ottla-java"));
        } catch (IOException unusable) {
            // Users in containers often have no home that they can write to.
        }
        String user = System.getProperty("user.name").replaceAll("\\W", "_");
        return privateDirectory(Path.of(System.getProperty("java.io.tmpdir"), "ottla-java-" + user).toAbsolutePath());
    }

    /** Creates the directory if it is missing. Its files are run, so it must belong to this user, and nobody else may write to it. */
    private static Path privateDirectory(Path directory) throws IOException {
        if (IS_WINDOWS) return Files.createDirectories(directory);
        Files.createDirectories(directory, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
        // Java has no call for the id of this user, but a new file shows it.
        Path probe = Files.createFile(directory.resolve("probe-" + ProcessHandle.current().pid() + "-" + System.nanoTime()));
        boolean isOwn = Files.getOwner(probe).equals(Files.getOwner(directory, LinkOption.NOFOLLOW_LINKS));
        Files.delete(probe);
        if (isOwn && PosixFilePermissions.toString(Files.getPosixFilePermissions(directory)).lastIndexOf('w') == 1) return directory;
        throw new IOException("other users can write to " + directory + "; remove it, or set XDG_CACHE_HOME");
    }
}
