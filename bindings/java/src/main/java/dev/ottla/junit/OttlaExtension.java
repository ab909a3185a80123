package dev.ottla.junit;

import dev.ottla.OttlaBroker;
import dev.ottla.OttlaException;
import dev.ottla.Results.Finding;
import dev.ottla.junit.Scopes.Scope;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.TestInstance.Lifecycle;
import org.junit.jupiter.api.TestTemplate;
import org.junit.jupiter.api.extension.*;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.platform.commons.support.AnnotationSupport;
import org.junit.platform.commons.support.HierarchyTraversalMode;
import org.junit.platform.commons.support.ReflectionSupport;
import org.opentest4j.TestAbortedException;

/**
 * The work of {@link Ottla}. It uses only the parts of JUnit that versions 5 and 6 share. Brokers and scopes end when JUnit closes the store
 * of their context: that comes after all clean-up of the user, and also after a failed constructor.
 */
final class OttlaExtension implements ExecutionCondition, BeforeAllCallback, TestInstancePostProcessor, BeforeEachCallback,
        BeforeTestExecutionCallback, AfterTestExecutionCallback, TestInstancePreDestroyCallback, InvocationInterceptor, ParameterResolver {
    private static final String SPRING_EXTENSION = "org.springframework.test.context.junit.jupiter.SpringExtension";
    /** Each healthy group has a note, and many of them would hide the rest of a report. */
    private static final int SHOWN_GROUP_NOTES = 3;
    private static final ClassValue<Boolean> IS_ANNOTATED = perClass(type -> AnnotationSupport.isAnnotated(type, Ottla.class));
    /** It compares names, because Spring may be missing. */
    private static final ClassValue<Boolean> IS_SPRING = perClass(type -> AnnotationSupport.findRepeatableAnnotations(type, ExtendWith.class).stream()
            .flatMap(extensions -> Stream.of(extensions.value())).anyMatch(extension -> extension.getName().equals(SPRING_EXTENSION)));
    private static final ClassValue<Boolean> HAS_EMBEDDED_KAFKA = perClass(Embedded::isOn);
    private static final ClassValue<List<Field>> BROKER_FIELDS = perClass(type -> ReflectionSupport.findFields(type,
            field -> field.getType() == OttlaBroker.class && !Modifier.isFinal(field.getModifiers()), HierarchyTraversalMode.TOP_DOWN));

    /** Begins a wider scope. No other callback comes before the constructor with PER_CLASS, or before the source of a test's arguments. */
    @Override
    public ConditionEvaluationResult evaluateExecutionCondition(ExtensionContext context) {
        if (Embedded.IS_AVAILABLE && context.getTestMethod().isEmpty() && !isInvocation(context)) {
            Class<?> type = context.getRequiredTestClass();
            SystemProperties.begin(type, isConcurrent(context));
            store(context).put("properties", new Held<>(type, () -> SystemProperties.end(type)));
        }
        SharedBroker shared = isWiderScope(context) ? withScopes(context) : null;
        if (shared != null) {
            shared.scopes.enter(widerScope(shared, context));
            shared.scopes.leaveToClass();
        }
        return ConditionEvaluationResult.enabled("@Ottla skips nothing");
    }

    @Override
    public void beforeAll(ExtensionContext context) throws IllegalAccessException {
        if (inject(context.getRequiredTestClass(), null, context)) handToClass(context);
    }

    @Override
    public void postProcessTestInstance(Object test, ExtensionContext context) throws IllegalAccessException {
        if (inject(test.getClass(), test, context) && isPerClass(context)) handToClass(context);
    }

    @Override
    public <T> T interceptTestClassConstructor(Invocation<T> invocation, ReflectiveInvocationContext<Constructor<T>> call, ExtensionContext context)
            throws Throwable {
        startEarly(context, isPerClass(context));
        T test = inTurn(invocation, context, !isPerClass(context));
        // Spring starts its context next, and then calls the methods of this instance that take beans.
        if (isPerClass(context) && isSpringTest(context)) handToClass(context);
        return test;
    }

    @Override
    public void interceptBeforeAllMethod(Invocation<Void> invocation, ReflectiveInvocationContext<Method> call, ExtensionContext context)
            throws Throwable {
        startEarly(context, true);
        inTurn(invocation, context, false);
    }

    @Override
    public void interceptAfterAllMethod(Invocation<Void> invocation, ReflectiveInvocationContext<Method> call, ExtensionContext context)
            throws Throwable {
        inTurn(invocation, context, false);
    }

    @Override
    public void beforeEach(ExtensionContext context) throws IllegalAccessException { beginTest(context); }

    /** Spring may have replaced its context after {@link #beforeEach}. */
    @Override
    public void interceptBeforeEachMethod(Invocation<Void> invocation, ReflectiveInvocationContext<Method> call, ExtensionContext context)
            throws Throwable {
        beginTest(context);
        proceedOrExplain(invocation, context);
    }

    @Override
    public void beforeTestExecution(ExtensionContext context) throws IllegalAccessException { beginTest(context); }

    /** This runs before the test's own clean-up closes its clients. */
    @Override
    public void afterTestExecution(ExtensionContext context) { context.getExecutionException().ifPresent(failure -> explain(failure, context)); }

    @Override
    public void interceptDynamicTest(Invocation<Void> invocation, DynamicTestInvocationContext call, ExtensionContext context) throws Throwable {
        proceedOrExplain(invocation, context);
    }

    /** For the failures after which JUnit does not call {@link #afterTestExecution}. */
    private static void proceedOrExplain(Invocation<Void> invocation, ExtensionContext context) throws Throwable {
        try {
            invocation.proceed();
        } catch (Throwable failure) {
            explain(failure, context);
            throw failure;
        }
    }

    @Override
    public void preDestroyTestInstance(ExtensionContext context) {
        SharedBroker shared = store(context).get("test") == null ? withScopes(context) : null;
        if (shared != null) shared.scopes.dropInstance(nameOf(context));
    }

    @Override
    public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
        Class<?> type = parameter.getParameter().getType();
        if (!isSpringTest(context) || !SpringBrokers.isAutowired(parameter, context))
            return type == OttlaBroker.class || type == Embedded.TYPE && !hasEmbeddedKafka(context) && sharedBroker(context).standsIn;
        // This parameter may start the context, and the work that follows must not count as a part of that start.
        if (isForClass(parameter, context) && SpringBrokers.find(context) != null) handToClass(context);
        return false;
    }

    @Override
    public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
        if (isForClass(parameter, context)) handToClass(context);
        SharedBroker shared = sharedBroker(context);
        return parameter.getParameter().getType() == OttlaBroker.class ? shared.broker : shared.embedded;
    }

    /**
     * Code that was written for {@code @EmbeddedKafka} may find the broker by the system property alone, so it must run before that code.
     * Such a class has no seed and no arguments, which may name files that the class has yet to write.
     */
    private static void startEarly(ExtensionContext context, boolean isForClass) {
        if (!Embedded.IS_AVAILABLE || isSpringTest(context) || hasEmbeddedKafka(context)) return;
        Ottla options = optionsOf(owner(context));
        if (!options.seed().isEmpty() || options.arguments().length > 0) return;
        if (isForClass) handToClass(context);
        else sharedBroker(context);
    }

    private static boolean isForClass(ParameterContext parameter, ExtensionContext context) {
        return parameter.getDeclaringExecutable() instanceof Constructor ? isPerClass(context) : store(context).get("test") == null;
    }

    private static void beginTest(ExtensionContext context) throws IllegalAccessException {
        if (store(context).get("test") instanceof SharedBroker begun && !begun.broker.isClosed()) return;
        SharedBroker shared = sharedBroker(context);
        if (store(context).get("test") == shared) return;
        store(context).put("test", shared);
        // Spring may have replaced its context, and a nested class may have another broker than the classes around it.
        inject(context.getRequiredTestClass(), null, context);
        for (Object test : context.getRequiredTestInstances().getAllInstances()) inject(test.getClass(), test, context);
        if (!shared.options.clear()) return;
        Scope test = shared.scopes.enterTest(widerScope(shared, context));
        store(context).put(test, new Held<>(test, () -> {
            try {
                shared.scopes.end(test, context.getExecutionException().isEmpty(), nameOf(context));
            } finally {
                shared.scopes.leave();
            }
        }));
    }

    private static <T> T inTurn(Invocation<T> invocation, ExtensionContext context, boolean isConstructorOfTest) throws Throwable {
        SharedBroker shared = withScopes(context);
        if (shared == null) return invocation.proceed();
        if (isConstructorOfTest) shared.scopes.enterConstructor(widerScope(shared, context));
        else shared.scopes.enter(widerScope(shared, context));
        try {
            return invocation.proceed();
        } finally {
            if (isConstructorOfTest) shared.scopes.leave();
            else shared.scopes.leaveToClass();
        }
    }

    private static void handToClass(ExtensionContext context) {
        SharedBroker shared = sharedBroker(context);
        if (shared.options.clear()) shared.scopes.handTo(widerScope(shared, context));
    }

    /** Returns the innermost scope that is wider than a test. The class that owns a broker needs no return at its end. */
    private static Scope widerScope(SharedBroker shared, ExtensionContext context) {
        ExtensionContext type = around(context).filter(OttlaExtension::isWiderScope).findFirst().orElse(null);
        if (type == null) return shared.scopes.root;
        Scope parent = stored(type, "broker") == shared ? null : widerScope(shared, type.getParent().orElseThrow());
        return (Scope) storeOnce(type, shared, () -> {
            Scope scope = parent == null ? shared.scopes.root : new Scope(parent);
            scope.setsUpInvocations = !isInvocation(type) && hasSetUpOfInvocations(type.getRequiredTestClass());
            return new Held<>(scope, () -> {
                if (parent != null) shared.scopes.end(scope, type.getExecutionException().isEmpty(), nameOf(type));
            });
        });
    }

    /** The callback for the start of an invocation exists only since JUnit 5.13, so the extension cannot have it. */
    private static boolean hasSetUpOfInvocations(Class<?> testClass) {
        return !ReflectionSupport.findMethods(testClass, method -> Stream.of(method.getAnnotations()).anyMatch(annotation ->
                annotation.annotationType().getSimpleName().equals("BeforeParameterizedClassInvocation")), HierarchyTraversalMode.TOP_DOWN).isEmpty();
    }

    /** Adds the doctor's words to a failure, and the notes of the return before this test. */
    private static void explain(Throwable failure, ExtensionContext context) {
        while (store(context).get("test") == null && context.getParent().isPresent()) context = context.getParent().get();
        if (failure instanceof TestAbortedException || !(store(context).get("test") instanceof SharedBroker shared)) return;
        List<String> lines = new ArrayList<>(shared.scopes.lastNotes());
        try {
            // A real Kafka has no doctor.
            if (Start.IS_OTTLA) lines.addAll(linesOf(shared.broker.doctor()));
            if (Start.IS_OTTLA) lines.addAll(shared.broker.refusals());
        } catch (OttlaException e) {
            lines.add(e.getMessage());
        }
        if (shared.standsIn && shared.embedded.isInUse()) {
            if (shared.options.partitions() < 0) lines.add("note: A test that relies on the two partitions of @EmbeddedKafka needs partitions = 2.");
            if (shared.options.clear()) lines.add("note: Unlike @EmbeddedKafka, @Ottla starts each test without records. clear = false keeps them.");
        }
        if (!lines.isEmpty()) failure.addSuppressed(new Doctor(String.join("\n", lines)));
    }

    /** Problems first, then the notes. */
    private static List<String> linesOf(List<Finding> findings) {
        List<Finding> shown = new ArrayList<>(), notes = new ArrayList<>(), ofGroups = new ArrayList<>();
        for (Finding finding : findings)
            (!finding.severity().equals("note") ? shown : finding.rule().startsWith("group-") ? ofGroups : notes).add(finding);
        List<String> lines = new ArrayList<>();
        if (shown.isEmpty() && !findings.isEmpty()) lines.add("The doctor finds nothing wrong.");
        shown.addAll(notes);
        ofGroups.sort(Comparator.comparing(note -> note.rule().equals("group-at-the-end")));
        ofGroups.stream().limit(SHOWN_GROUP_NOTES).forEach(shown::add);
        for (Finding finding : shown) lines.add(finding.severity() + ": " + finding.sentence());
        if (ofGroups.size() > SHOWN_GROUP_NOTES) lines.add("note: doctor() has the notes on " + (ofGroups.size() - SHOWN_GROUP_NOTES) + " more of the groups.");
        return lines;
    }

    /** Sets the fields of a test, or the static ones of its class when the test is null. Returns true when there are any. */
    private static boolean inject(Class<?> type, Object test, ExtensionContext context) throws IllegalAccessException {
        boolean hasAny = false;
        for (Field field : BROKER_FIELDS.get(type)) {
            if (Modifier.isStatic(field.getModifiers()) != (test == null)) continue;
            field.setAccessible(true);
            if (field.get(test) == null || SharedBroker.STARTED.contains(field.get(test))) field.set(test, sharedBroker(context).broker);
            hasAny = true;
        }
        return hasAny;
    }

    /** Returns the broker of the Spring context, or else of the nearest class with the annotation. The first use starts it. */
    private static SharedBroker sharedBroker(ExtensionContext context) {
        if (isSpringTest(context)) return announced(SpringBrokers.of(context), context);
        ExtensionContext owner = owner(context);
        return announced((SharedBroker) storeOnce(owner, "broker", () -> {
            Ottla options = optionsOf(owner);
            if (options.untouched().length > 0) throw new IllegalArgumentException("untouched of @Ottla has an effect only in a Spring test");
            SharedBroker shared = new SharedBroker(new Start(options, UnaryOperator.identity()));
            shared.standsIn = Embedded.IS_AVAILABLE && !hasEmbeddedKafka(owner);
            return new Held<>(shared, shared.broker::close);
        }), context);
    }

    private static SharedBroker announced(SharedBroker shared, ExtensionContext context) {
        if (shared != null && shared.standsIn && !hasEmbeddedKafka(context)) SystemProperties.point(context.getRequiredTestClass(), shared);
        return shared;
    }

    /** Returns the broker if it runs already and is given back after tests, or else null. A class may have work to do before Spring starts. */
    private static SharedBroker withScopes(ExtensionContext context) {
        SharedBroker shared = null;
        if (!isSpringTest(context)) {
            shared = (SharedBroker) stored(owner(context), "broker");
        } else if (!SharedBroker.STARTED.isEmpty()) {
            ExtensionContext type = classes(context).findFirst().orElseThrow();
            var hasContext = (BooleanSupplier) storeOnce(type, "context", () -> new Held<>(SpringBrokers.hasContext(type.getRequiredTestClass()), () -> {}));
            if (hasContext.getAsBoolean()) shared = announced(SpringBrokers.find(context), context);
        }
        return shared != null && shared.options.clear() && !shared.broker.isClosed() ? shared : null;
    }

    private static ExtensionContext owner(ExtensionContext context) {
        return classes(context).filter(c -> !isInvocation(c) && IS_ANNOTATED.get(c.getRequiredTestClass())).findFirst().orElseThrow();
    }

    private static Ottla optionsOf(ExtensionContext owner) { return AnnotationSupport.findAnnotation(owner.getElement(), Ottla.class).orElseThrow(); }

    private static boolean hasEmbeddedKafka(ExtensionContext context) { return classes(context).anyMatch(c -> HAS_EMBEDDED_KAFKA.get(c.getRequiredTestClass())); }

    private static boolean isConcurrent(ExtensionContext context) {
        return context.getConfigurationParameter("junit.jupiter.execution.parallel.enabled").map(String::strip).map(Boolean::parseBoolean).orElse(false)
                && classes(context).anyMatch(c -> c.getExecutionMode() == ExecutionMode.CONCURRENT);
    }

    /** Each invocation of a parameterized class has a context of its own, below that of its class. */
    private static boolean isInvocation(ExtensionContext type) { return type.getTestClass().equals(type.getParent().orElseThrow().getTestClass()); }

    private static boolean isPerClass(ExtensionContext context) { return context.getTestInstanceLifecycle().orElse(null) == Lifecycle.PER_CLASS; }

    private static boolean isSpringTest(ExtensionContext context) { return classes(context).anyMatch(c -> isSpringClass(c.getRequiredTestClass())); }

    static boolean isSpringClass(Class<?> testClass) { return IS_SPRING.get(testClass); }

    /** Each test asks for these facts several times. */
    private static <T> ClassValue<T> perClass(Function<Class<?>, T> compute) {
        return new ClassValue<>() {
            @Override
            protected T computeValue(Class<?> type) { return compute.apply(type); }
        };
    }

    /** Returns the contexts of the test's class and of the classes around it, the innermost first. */
    private static Stream<ExtensionContext> classes(ExtensionContext context) { return around(context).filter(c -> c.getTestMethod().isEmpty()); }

    private static Stream<ExtensionContext> around(ExtensionContext context) {
        return Stream.iterate(context, c -> c.getTestClass().isPresent(), c -> c.getParent().orElseThrow());
    }

    /** True for a class, one of its invocations, and a parameterized test as a whole. A repeated test runs no code between its tests. */
    private static boolean isWiderScope(ExtensionContext context) {
        Method method = context.getTestMethod().orElse(null);
        if (method == null) return true;
        return context.getParent().orElseThrow().getTestMethod().isEmpty() && !method.isAnnotationPresent(RepeatedTest.class)
                && AnnotationSupport.isAnnotated(method, TestTemplate.class);
    }

    private static String nameOf(ExtensionContext context) {
        return context.getRequiredTestClass().getSimpleName() + context.getTestMethod().map(method -> "." + method.getName()).orElse("");
    }

    /** Returns a store that does not show the values of outer contexts. */
    private static ExtensionContext.Store store(ExtensionContext context) {
        return context.getStore(ExtensionContext.Namespace.create(OttlaExtension.class, context.getUniqueId()));
    }

    private static Object stored(ExtensionContext context, Object key) { return store(context).get(key) instanceof Held<?> held ? held.value() : null; }

    /** A failure is not stored: JUnit would throw it again at each look, and when it closes the store. */
    private static Object storeOnce(ExtensionContext context, Object key, Supplier<Held<?>> create) {
        synchronized (context) {
            if (store(context).get(key) == null) store(context).put(key, create.get());
            return stored(context, key);
        }
    }

    /** A value in a store, and the work at the end of its context. JUnit before 5.13 knows only the first interface. */
    @SuppressWarnings("deprecation")
    private record Held<T>(T value, Runnable end) implements ExtensionContext.Store.CloseableResource, AutoCloseable {
        @Override
        public void close() { end.run(); }
    }

    /** Carries the doctor's words into the report of a test. */
    private static final class Doctor extends RuntimeException {
        private static final long serialVersionUID = 1;

        Doctor(String words) { super(words, null, false, false); }

        @Override
        public String toString() { return "ottla doctor: " + getMessage(); }
    }
}
