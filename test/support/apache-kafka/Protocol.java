import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.File;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.HexFormat;
import java.util.jar.JarFile;
import org.apache.kafka.common.errors.InvalidMetadataException;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.MessageUtil;

/** Prints facts about the protocol from the released jars of Apache Kafka, one on each line. */
public class Protocol {
    private static final ObjectMapper JSON = new ObjectMapper().enable(JsonParser.Feature.ALLOW_COMMENTS);

    public static void main(String[] args) throws IOException, ReflectiveOperationException {
        switch (args[0]) {
            case "definitions" -> printDefinitions();
            case "errors" -> printErrors();
            case "rewrite" -> rewrite(Path.of(args[1]));
            default -> throw new IllegalArgumentException(args[0]);
        }
    }

    /** The definitions of messages and records, as JSON without comments. */
    private static void printDefinitions() throws IOException {
        for (String path : System.getProperty("java.class.path").split(File.pathSeparator)) {
            if (!new File(path).getName().startsWith("kafka")) continue;
            try (var jar = new JarFile(path)) {
                for (var entry : Collections.list(jar.entries())) {
                    if (!entry.getName().matches("(common/)?(message|metadata)/\\w+\\.json")) continue;
                    System.out.println(JSON.readTree(jar.getInputStream(entry)));
                }
            }
        }
    }

    private static void printErrors() {
        for (Errors error : Errors.values()) {
            var exception = error.exception();
            System.out.println(JSON.createObjectNode()
                .put("code", error.code())
                .put("name", error.name())
                .put("retriable", exception instanceof RetriableException)
                .put("refreshMetadata", exception instanceof InvalidMetadataException)
                .put("exception", exception == null ? null : exception.getClass().getSimpleName())
                .put("message", exception == null ? null : exception.getMessage()));
        }
    }

    /** Reads lines of "CLASS VERSION HEX". Decodes each body, and prints it as Kafka encodes it. */
    private static void rewrite(Path file) throws IOException, ReflectiveOperationException {
        for (String line : Files.readAllLines(file)) {
            String[] words = line.split(" ", -1);
            short version = Short.parseShort(words[1]);
            var message = (ApiMessage) Class.forName(words[0]).getConstructor().newInstance();
            try {
                message.read(new ByteBufferAccessor(ByteBuffer.wrap(HexFormat.of().parseHex(words[2]))), version);
                var bytes = MessageUtil.byteBufferToArray(MessageUtil.toByteBufferAccessor(message, version).buffer());
                System.out.println("=" + HexFormat.of().formatHex(bytes));
            } catch (RuntimeException error) {
                System.out.println(error);
            }
        }
    }
}
