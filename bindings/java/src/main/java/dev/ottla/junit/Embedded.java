package dev.ottla.junit;

import java.lang.annotation.Annotation;
import org.junit.platform.commons.support.AnnotationSupport;

/** What the extension knows of spring-kafka-test and of {@link EmbeddedAdapter}. It names none of their types, which may be missing. */
interface Embedded {
    String BEAN_NAME = "embeddedKafka";
    String ADDRESS_PROPERTY = "spring.embedded.kafka.brokers";
    /** The type EmbeddedKafkaBroker, or null. */
    Class<?> TYPE = find("org.springframework.kafka.test.EmbeddedKafkaBroker");
    /** Before spring-kafka-test 3.1, the type is a class. */
    boolean IS_AVAILABLE = TYPE != null && TYPE.isInterface() && find("org.apache.kafka.clients.admin.Admin") != null;

    /** Forgets the added topics that the broker no longer has. */
    void forgetRemovedTopics();

    /** Tells whether any code has asked the adapter for the broker's address. */
    boolean isInUse();

    /** Tells whether a class has {@code @EmbeddedKafka}. */
    static boolean isOn(Class<?> testClass) {
        Class<?> annotation = find("org.springframework.kafka.test.context.EmbeddedKafka");
        return annotation != null && AnnotationSupport.isAnnotated(testClass, annotation.asSubclass(Annotation.class));
    }

    private static Class<?> find(String name) {
        try {
            return Class.forName(name, false, Embedded.class.getClassLoader());
        } catch (ClassNotFoundException | LinkageError missing) {
            return null;
        }
    }
}
