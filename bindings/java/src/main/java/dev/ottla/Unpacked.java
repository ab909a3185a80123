package dev.ottla;

import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Comparator;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;

/** Unpacks ottla and Node from their jars into the user's cache, once for each content. */
final class Unpacked {
    static final boolean IS_WINDOWS = System.getProperty("os.name").startsWith("Windows");

    private Unpacked() {}

    /** Returns the folder with the files of the resource NAME.zip, or null when no jar has it. */
    static Path folder(String name) throws IOException {
        Path folder;
        try (InputStream id = Unpacked.class.getResourceAsStream(name + ".id")) {
            if (id == null) return null;
            folder = cache().resolve(name + "-" + new String(id.readAllBytes(), StandardCharsets.UTF_8));
        }
        if (Files.exists(folder)) return folder;
        // A file lock keeps only other processes out. A constant string is the same object for all class loaders.
        synchronized ("dev.ottla.Unpacked") {
            try (FileChannel lock = FileChannel.open(folder.resolveSibling("lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
                lock.lock();
                if (!Files.exists(folder)) Files.move(unpack(name, folder.resolveSibling("unfinished")), folder);
            }
        }
        return folder;
    }

    private static Path unpack(String name, Path folder) throws IOException {
        try (Stream<Path> leftovers = Files.walk(Files.createDirectories(folder))) {
            for (Path path : leftovers.sorted(Comparator.reverseOrder()).toList()) Files.delete(path);
        }
        try (ZipInputStream zip = new ZipInputStream(Unpacked.class.getResourceAsStream(name + ".zip"))) {
            for (ZipEntry entry; (entry = zip.getNextEntry()) != null; ) {
                if (entry.isDirectory()) continue;
                Path file = folder.resolve(entry.getName());
                Files.createDirectories(file.getParent());
                Files.copy(zip, file);
                if (entry.getName().equals("node")) file.toFile().setExecutable(true);
            }
        }
        return folder;
    }

    private static Path cache() throws IOException {
        Path named = Path.of(System.getenv().getOrDefault(IS_WINDOWS ? "LOCALAPPDATA" : "XDG_CACHE_HOME", ""));
        Path parent = named.isAbsolute() ? named : Path.of(System.getProperty("user.home"), ".cache");
        try {
            if (parent.isAbsolute()) return privateFolder(Files.createDirectories(parent).resolve("ottla-java"));
        } catch (IOException unusable) {
            // Users in containers often have no home that they can write to.
        }
        String user = System.getProperty("user.name").replaceAll("\\W", "_");
        return privateFolder(Path.of(System.getProperty("java.io.tmpdir"), "ottla-java-" + user).toAbsolutePath());
    }

    /** Makes the folder if it is missing. Its files are run, so it must belong to this user, and nobody else may write to it. */
    private static Path privateFolder(Path folder) throws IOException {
        if (IS_WINDOWS) return Files.createDirectories(folder);
        Files.createDirectories(folder, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
        // Java has no call for the id of this user, but a new file shows it.
        Path probe = Files.createFile(folder.resolve("probe-" + ProcessHandle.current().pid() + "-" + System.nanoTime()));
        boolean isOwn = Files.getOwner(probe).equals(Files.getOwner(folder, LinkOption.NOFOLLOW_LINKS));
        Files.delete(probe);
        if (isOwn && PosixFilePermissions.toString(Files.getPosixFilePermissions(folder)).lastIndexOf('w') == 1) return folder;
        throw new IOException("other users can write to " + folder + "; remove it, or set XDG_CACHE_HOME");
    }
}
