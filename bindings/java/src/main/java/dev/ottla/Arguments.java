package dev.ottla;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;

/** Makes the command line of a start. It names the options that have no effect beside those that the jar needs. */
record Arguments(List<String> given) {
    List<String> command(int brokers) {
        if (values("--seed").size() > 1)
            System.err.println("ottla: only the last seed file of a start is used; write the others with seed(Path) of the broker");
        for (String output : values("--output")) if (!output.equals("json")) throw rejection("--output cannot be changed, because the jar reads it");
        if (given.contains("--no-page")) throw rejection("--no-page would turn off the calls of OttlaBroker");
        List<String> command = new ArrayList<>(List.of("exec", "--until-stdin-ends", "--brokers=" + brokers));
        if (brokers == 1 && !Child.usesOtherKafka()) {
            command = new ArrayList<>(List.of("serve", "--until-stdin-ends", "--ephemeral", "--output=json"));
            Properties properties = properties();
            if (!properties.containsKey("listeners")) command.add("--port=0");
            // The first group or transaction would wait for 50 partitions.
            for (String topic : List.of("offsets.topic", "transaction.state.log", "share.coordinator.state.topic"))
                if (!given.contains("--like-kafka") && !properties.containsKey(topic + ".num.partitions"))
                    command.add("--override=" + topic + ".num.partitions=1");
        }
        command.addAll(given);
        return command;
    }

    /** Returns {@code name:password} of the first user, or null. */
    String firstLogin() { return values("--user").stream().findFirst().orElse(null); }

    private Properties properties() {
        Properties properties = new Properties();
        for (String file : values("--config")) {
            try (InputStream text = Files.newInputStream(Path.of(file))) {
                properties.load(text);
            } catch (IOException e) {
                throw OttlaException.unavailable("the file of --config cannot be read: " + e, e);
            }
        }
        for (String property : values("--override")) properties.put(property.split("=", 2)[0].strip(), "");
        return properties;
    }

    /** Returns the values of an option, from {@code --name=value} and from {@code --name value}. */
    private List<String> values(String option) {
        List<String> values = new ArrayList<>();
        for (int i = 0; i < given.size(); i++) {
            if (given.get(i).startsWith(option + "=")) values.add(given.get(i).substring(option.length() + 1));
            else if (given.get(i).equals(option) && i + 1 < given.size()) values.add(given.get(++i));
        }
        return values;
    }

    private static OttlaException rejection(String sentence) { return OttlaException.unavailable(sentence, null); }
}
