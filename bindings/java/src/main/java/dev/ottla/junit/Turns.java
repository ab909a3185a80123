package dev.ottla.junit;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.parallel.ResourceLocksProvider;
import org.junit.platform.commons.support.AnnotationSupport;

/**
 * Lets JUnit run the classes and tests of one broker one after another. A lock of the extension could not do this for classes: a thread
 * of JUnit that waits for the tests of its class may start another class, and would then wait for itself.
 */
final class Turns implements ResourceLocksProvider {
    @Override
    public Set<Lock> provideForClass(Class<?> testClass) { return provideForNestedClass(List.of(), testClass); }

    @Override
    public Set<Lock> provideForNestedClass(List<Class<?>> enclosing, Class<?> testClass) {
        Ottla options = AnnotationSupport.findAnnotation(testClass, Ottla.class).orElse(null);
        if (options == null || !options.clear()) return Set.of();
        List<Class<?>> classes = new ArrayList<>(enclosing);
        classes.add(testClass);
        // Spring may give the same context to all classes with equal options.
        return Set.of(new Lock(classes.stream().anyMatch(OttlaExtension::isSpringClass) ? options.toString() : "dev.ottla " + testClass.getName()));
    }
}
