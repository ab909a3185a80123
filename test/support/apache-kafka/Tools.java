import java.io.BufferedReader;
import java.io.ByteArrayOutputStream;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Base64;

/**
 * Runs many of Apache Kafka's tools in one JVM, with the jars of any release. Each line of stdin has a main class and its arguments,
 * separated by tabs. Each line of stdout has a tool's exit code, stdout and stderr, the last two in base64.
 */
public class Tools {
    /** The first exit code of the running tool. Some tools catch the error that ends them, and exit again. */
    static Integer exitCode;

    /** Makes Kafka's {@code Exit.exit} end only the tool. The class has moved between releases. */
    static void interceptExit() throws ReflectiveOperationException {
        Class<?> exit;
        try {
            exit = Class.forName("org.apache.kafka.common.utils.internals.Exit");
        } catch (ClassNotFoundException e) {
            exit = Class.forName("org.apache.kafka.common.utils.Exit");
        }
        Class<?> procedure = Class.forName(exit.getName() + "$Procedure");
        Object handler = Proxy.newProxyInstance(exit.getClassLoader(), new Class<?>[] {procedure}, (proxy, method, args) -> {
            if (exitCode == null) exitCode = (Integer) args[0];
            throw new Error("exit");
        });
        exit.getMethod("setExitProcedure", procedure).invoke(null, handler);
    }

    static String take(ByteArrayOutputStream output) {
        String text = Base64.getEncoder().encodeToString(output.toByteArray());
        output.reset();
        return text;
    }

    public static void main(String[] unused) throws Exception {
        PrintStream results = System.out;
        // Scala's console and the loggers keep the first streams that they see, so all tools share these.
        ByteArrayOutputStream stdout = new ByteArrayOutputStream();
        ByteArrayOutputStream stderr = new ByteArrayOutputStream();
        interceptExit();
        System.setOut(new PrintStream(stdout, true, StandardCharsets.UTF_8));
        System.setErr(new PrintStream(stderr, true, StandardCharsets.UTF_8));
        BufferedReader lines = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line = lines.readLine(); line != null; line = lines.readLine()) {
            String[] words = line.split("\t");
            exitCode = null;
            try {
                Class<?> tool = Class.forName(words[0]);
                // The console consumer of Kafka 2.8 counts its records in a static field.
                if (words[0].equals("kafka.tools.ConsoleConsumer")) tool.getMethod("messageCount_$eq", int.class).invoke(null, 0);
                tool.getMethod("main", String[].class).invoke(null, (Object) Arrays.copyOfRange(words, 1, words.length));
            } catch (InvocationTargetException | ClassNotFoundException e) {
                if (exitCode == null) {
                    exitCode = 1;
                    e.printStackTrace();
                }
            }
            results.println((exitCode == null ? 0 : exitCode) + " " + take(stdout) + " " + take(stderr));
        }
        Runtime.getRuntime().halt(0);
    }
}
