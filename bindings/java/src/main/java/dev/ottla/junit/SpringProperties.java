package dev.ottla.junit;

import static dev.ottla.junit.ClientSettings.PROTOCOL;
import static dev.ottla.junit.ClientSettings.REGISTRY;

import java.util.*;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.springframework.core.env.*;

/** Keeps a source of properties in front of all others. It overrides each property that names a Kafka, its security or its registry. */
final class SpringProperties {
    private static final String SOURCE = "ottla";
    /** A binder of Spring Cloud Stream can have an environment of its own. */
    private static final Pattern BINDER = Pattern.compile("spring\\.cloud\\.stream\\.binders\\.[^.]+\\.environment\\.");
    private final ConfigurableEnvironment environment;
    private final ClientSettings settings;
    private final List<String> untouched;
    private final Map<String, String> always = new HashMap<>();
    private List<Object> lastSeen;

    SpringProperties(ConfigurableEnvironment environment, ClientSettings settings, Ottla options) {
        this.environment = environment;
        this.settings = settings;
        untouched = List.of(options.untouched());
        for (String name : List.of("spring.kafka.bootstrap-servers", "spring.kafka.consumer.bootstrap-servers",
                "spring.kafka.producer.bootstrap-servers", "spring.kafka.streams.bootstrap-servers", "spring.kafka.properties.bootstrap.servers",
                "spring.cloud.stream.kafka.binder.brokers", "spring.cloud.stream.kafka.streams.binder.brokers", Embedded.ADDRESS_PROPERTY))
            always.put(name, settings.address);
        if (!options.bootstrapServersProperty().isBlank()) always.put(options.bootstrapServersProperty(), settings.address);
        for (String prefix : List.of("spring.kafka.", "spring.cloud.stream.kafka.binder.configuration."))
            always.put(prefix + PROTOCOL, settings.security.get(PROTOCOL));
        for (var part : List.of(settings.security, settings.registry)) part.forEach((name, value) -> always.put("spring.kafka.properties." + name, value));
    }

    /** Follows the changes of the environment. Dynamic properties and {@code @PropertySource} come after the first call. */
    synchronized void update() {
        if (outline().equals(lastSeen)) return;
        environment.getPropertySources().remove(SOURCE);
        Map<String, Object> overrides = new HashMap<>();
        for (String name : names()) {
            if (untouched.stream().anyMatch(name::startsWith)) continue;
            String value = replacement(name);
            if (value != null) {
                overrides.put(name, value);
                // Boot takes a list from the first source that has it in any form.
                overrides.put(name.replaceFirst("\\[\\d+]$", ""), value);
            }
            Matcher binder = BINDER.matcher(name);
            if (binder.lookingAt() && name.contains("kafka")) always.forEach((key, own) -> overrides.put(binder.group() + key, own));
        }
        overrides.putAll(always);
        environment.getPropertySources().addFirst(new MapPropertySource(SOURCE, overrides));
        lastSeen = outline();
    }

    /** Returns the names of all properties. A variable of the process also stands for its name in lower case with dots. */
    List<String> names() {
        List<String> names = new ArrayList<>();
        for (PropertySource<?> source : environment.getPropertySources()) {
            if (!(source instanceof EnumerablePropertySource<?> listed)) continue;
            for (String name : listed.getPropertyNames()) {
                names.add(name);
                if (source instanceof SystemEnvironmentPropertySource) names.add(name.toLowerCase(Locale.ROOT).replace('_', '.'));
            }
        }
        return names;
    }

    private List<Object> outline() {
        return environment.getPropertySources().stream().<Object>map(source ->
                source.getName() + (source instanceof EnumerablePropertySource<?> listed ? listed.getPropertyNames().length : 0)).toList();
    }

    /** Returns the value that a property must have, or null when it may stay. Spring accepts many spellings of a name. */
    private String replacement(String name) {
        String letters = letters(name.replaceFirst("\\[\\d+]$", ""));
        if (letters.matches(".*(bootstrapservers|kafkabrokers|kafka(streams)?binderbrokers)")) return settings.address;
        if (letters.matches(".*schemaregistry(url|clientendpoint)")) return holds(name, settings::isHarmlessRegistry) ? null : settings.registry.get(REGISTRY);
        if (!letters.contains("kafka")) return null;
        if (letters.matches(".*sasl(jaasconfig|mechanism)") && holds(name.replaceFirst("mechanism(]?)$", "jaas.config$1"), settings::isLoginOfTest)) return null;
        for (var part : List.of(settings.registry, settings.security)) {
            for (var setting : part.entrySet()) {
                // Boot's own names, such as ssl.trust-store-location, take a resource and not a path.
                if (letters.endsWith(letters(setting.getKey())) && (setting.getKey().equals(PROTOCOL) || name.contains(setting.getKey())))
                    return setting.getValue();
            }
        }
        // Boot and the binders would look for these files and bundles, which a test need not have.
        return letters.matches("spring.*(kafka(producer|consumer|admin|streams)?|binderconfiguration(schemaregistry)?)ssl(bundle|(key|trust)storelocation)") ? "" : null;
    }

    private boolean holds(String name, Predicate<Object> condition) {
        try {
            return environment.containsProperty(name) && condition.test(environment.getProperty(name));
        } catch (RuntimeException noValueYet) {
            return false;
        }
    }

    private static String letters(String name) { return name.toLowerCase(Locale.ROOT).replaceAll("[^a-z0-9]", ""); }
}
