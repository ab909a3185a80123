package example;

import dev.ottla.Ottla;
import dev.ottla.OttlaBroker;
import dev.ottla.RecordToWrite;
import java.io.IOException;

/** Uses a broker with nothing but the jar, and keeps it until stdin ends. The argument is the number of brokers. */
final class Main {
    private Main() {}

    public static void main(String[] args) throws IOException {
        try (OttlaBroker kafka = args.length == 0 ? Ottla.start() : Ottla.builder().brokers(Integer.parseInt(args[0])).start()) {
            kafka.createTopic("orders");
            kafka.produce("orders", new RecordToWrite().key("anna").value("tea"));
            System.out.println(kafka.records("orders").get(0).value());
            ProcessHandle.current().descendants().forEach(process -> System.out.println("process " + process.pid()));
            System.out.println("waiting");
            System.in.readAllBytes();
        }
    }
}
