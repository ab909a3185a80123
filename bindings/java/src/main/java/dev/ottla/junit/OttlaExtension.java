package dev.ottla.junit;

import dev.ottla.OttlaBroker;
import dev.ottla.OttlaException;
import dev.ottla.Results.Finding;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.extension.*;
import org.junit.platform.commons.support.AnnotationSupport;
import org.junit.platform.commons.support.HierarchyTraversalMode;
import org.junit.platform.commons.support.ReflectionSupport;
import org.opentest4j.TestAbortedException;

/** The work of {@link Ottla}. It uses only the parts of JUnit that versions 5 and 6 share. */
final class OttlaExtension implements BeforeAllCallback, TestInstancePostProcessor, BeforeEachCallback, AfterTestExecutionCallback,
        AfterEachCallback, AfterAllCallback, ParameterResolver {
    private static final String SPRING_EXTENSION = "org.springframework.test.context.junit.jupiter.SpringExtension";

    @Override
    public void beforeAll(ExtensionContext context) throws IllegalAccessException { inject(context.getRequiredTestClass(), null, context); }

    @Override
    public void postProcessTestInstance(Object test, ExtensionContext context) throws IllegalAccessException {
        inject(test.getClass(), test, context);
    }

    @Override
    public void beforeEach(ExtensionContext context) throws IllegalAccessException, InterruptedException {
        // Spring may have replaced its context, and a nested class may have another broker than the classes around it.
        inject(context.getRequiredTestClass(), null, context);
        for (Object test : context.getRequiredTestInstances().getAllInstances()) inject(test.getClass(), test, context);
        SharedBroker shared = sharedBroker(context);
        if (!shared.options().clear()) return;
        shared.turn().lockInterruptibly();
        store(context).put("turn", shared);
        shared.reset();
    }

    /** Adds the doctor's words to a failure. This runs before the test's own clean-up closes its clients. */
    @Override
    public void afterTestExecution(ExtensionContext context) {
        Throwable failure = context.getExecutionException().orElse(null);
        if (failure == null || failure instanceof TestAbortedException || !SharedBroker.IS_OTTLA) return;
        List<String> lines = new ArrayList<>();
        try {
            OttlaBroker broker = sharedBroker(context).broker();
            for (Finding finding : broker.doctor()) lines.add(finding.sentence());
            lines.addAll(broker.refusals());
        } catch (OttlaException e) {
            lines.add(e.getMessage());
        }
        if (!lines.isEmpty()) failure.addSuppressed(new Doctor(String.join("\n", lines)));
    }

    @Override
    public void afterEach(ExtensionContext context) {
        if (store(context).remove("turn") instanceof SharedBroker shared) shared.turn().unlock();
    }

    @Override
    public void afterAll(ExtensionContext context) {
        if (store(context).remove("broker") instanceof SharedBroker shared) shared.broker().close();
    }

    @Override
    public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
        if (parameter.getParameter().getType() != OttlaBroker.class) return false;
        return !(isSpringTest(context) && SpringBrokers.isAutowired(parameter, context));
    }

    @Override
    public Object resolveParameter(ParameterContext parameter, ExtensionContext context) { return sharedBroker(context).broker(); }

    /** Sets the fields of a test, or the static ones of its class when the test is null. */
    private static void inject(Class<?> type, Object test, ExtensionContext context) throws IllegalAccessException {
        for (Field field : ReflectionSupport.findFields(type, found -> found.getType() == OttlaBroker.class, HierarchyTraversalMode.TOP_DOWN)) {
            if (Modifier.isFinal(field.getModifiers()) || Modifier.isStatic(field.getModifiers()) != (test == null)) continue;
            field.setAccessible(true);
            if (field.get(test) == null || SharedBroker.STARTED.contains(field.get(test))) field.set(test, sharedBroker(context).broker());
        }
    }

    /** Returns the broker of the Spring context, or else of the nearest class with the annotation. The first use starts it. */
    @SuppressWarnings("deprecation") // JUnit 5 lacks the method that replaces getOrComputeIfAbsent.
    private static SharedBroker sharedBroker(ExtensionContext context) {
        if (isSpringTest(context)) return SpringBrokers.of(context);
        ExtensionContext owner = classes(context).filter(c -> AnnotationSupport.isAnnotated(c.getElement(), Ottla.class)).findFirst().orElseThrow();
        Ottla options = AnnotationSupport.findAnnotation(owner.getElement(), Ottla.class).orElseThrow();
        return store(owner).getOrComputeIfAbsent("broker", key -> SharedBroker.start(options), SharedBroker.class);
    }

    /** Compares names, because Spring may be missing. */
    private static boolean isSpringTest(ExtensionContext context) {
        return classes(context).flatMap(c -> AnnotationSupport.findRepeatableAnnotations(c.getElement(), ExtendWith.class).stream())
                .flatMap(extensions -> Stream.of(extensions.value())).anyMatch(type -> type.getName().equals(SPRING_EXTENSION));
    }

    /** Returns the contexts of the test's class and of the classes around it, the innermost first. */
    private static Stream<ExtensionContext> classes(ExtensionContext context) {
        return Stream.iterate(context, c -> c.getTestClass().isPresent(), c -> c.getParent().orElseThrow()).filter(c -> c.getTestMethod().isEmpty());
    }

    /** Returns a store that does not show the values of outer contexts. */
    private static ExtensionContext.Store store(ExtensionContext context) {
        return context.getStore(ExtensionContext.Namespace.create(OttlaExtension.class, context.getUniqueId()));
    }

    /** Carries the doctor's words into the report of a test. */
    private static final class Doctor extends RuntimeException {
        private static final long serialVersionUID = 1;

        Doctor(String words) { super(words, null, false, false); }

        @Override
        public String toString() { return "ottla doctor: " + getMessage(); }
    }
}
