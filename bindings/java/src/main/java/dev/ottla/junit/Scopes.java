package dev.ottla.junit;

import dev.ottla.OttlaBroker;
import dev.ottla.RestoreOptions;
import dev.ottla.Results.State;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Gives one broker back at the end of each test and class. One scope is active at a time, and all that happens belongs to it. Scopes nest,
 * except when JUnit before 5.12 runs them in parallel; then the broker changes between their states.
 */
final class Scopes {
    /** A test, a class, or one invocation of a parameterized class. */
    static final class Scope {
        private final Scope parent;
        /** The state in which the scope was when it was last active. */
        private State state;
        private volatile boolean mayHaveClients;
        /** True for a parameterized class with a method that sets up each invocation. */
        volatile boolean setsUpInvocations;
        /** JUnit runs that method before it names the invocation. This is the state from before. */
        private State beforeInvocation;

        Scope(Scope parent) { this.parent = parent; }

        private boolean isWithin(Scope other) { return this == other || parent != null && parent.isWithin(other); }
        private boolean hasWiderClients() { return parent != null && (parent.mayHaveClients || parent.hasWiderClients()); }
    }

    /** The scope that ends with the broker. */
    final Scope root = new Scope(null);
    private final OttlaBroker broker;
    private final Duration timeout;
    private final Runnable afterReturn;
    private final ReentrantLock turn = new ReentrantLock(true);
    private final Set<String> shownNotes = new HashSet<>();
    private Scope active = root;
    /** True while nobody has had the broker since its start or its last return. */
    private boolean isClean = true;
    /** JUnit builds the instance of a test before it names the test. This is the state from before, and the thread of that test. */
    private State beforeInstance;
    private Thread instanceThread;
    private volatile List<String> lastNotes = List.of();

    Scopes(OttlaBroker broker, Duration timeout, Runnable afterReturn) {
        this.broker = broker;
        this.timeout = timeout;
        this.afterReturn = afterReturn;
    }

    /** Notes that a scope has got the broker. The members of groups that it may have started outlive the scopes in it. */
    void handTo(Scope scope) {
        scope.mayHaveClients = true;
        enter(scope);
        leaveToClass();
    }

    /** Takes the turn for the code of a class. */
    void enter(Scope scope) { take(() -> activate(scope)); }

    /** Takes the turn for a constructor. Its work belongs to the next test of this thread, or else to the class. */
    void enterConstructor(Scope ofClass) {
        take(() -> {
            if (instanceThread == Thread.currentThread() && active.isWithin(ofClass)) return;
            boolean isAlone = instanceThread == null || instanceThread == Thread.currentThread();
            if (!active.isWithin(ofClass)) activate(ofClass);
            beforeInstance = isAlone ? cleanState() : null;
            instanceThread = Thread.currentThread();
        });
    }

    /** Takes the turn for a test, which begins without records, except those of the seeds. */
    Scope enterTest(Scope ofClass) {
        Scope test = new Scope(ofClass);
        take(() -> {
            State before = instanceThread == Thread.currentThread() && ofClass.isWithin(active) ? beforeInstance : null;
            if (active != ofClass) activate(ofClass);
            ofClass.state = test.state = before != null ? before : cleanState();
            setActive(test);
        });
        return test;
    }

    void leave() { turn.unlock(); }

    /** Ends the turn of a class. The set-up of an invocation may come next. */
    void leaveToClass() {
        try {
            if (active.setsUpInvocations && !broker.isClosed()) active.beforeInvocation = broker.remember();
        } finally {
            turn.unlock();
        }
    }

    /** Undoes the work of a constructor whose test has not run. */
    void dropInstance(String name) {
        take(() -> {
            if (instanceThread == Thread.currentThread() && beforeInstance != null) returnTo(active, beforeInstance, true, name);
        });
        leave();
    }

    /** Returns to the state from before a scope. A failed test may not have closed its consumers, so it loses all that it has started. */
    void end(Scope scope, boolean hasPassed, String name) {
        take(() -> {
            if (active.isWithin(scope)) returnTo(scope.parent, scope.parent.state, hasPassed && scope.hasWiderClients(), name);
        });
        leaveToClass();
    }

    /** The notes of the last return, for the report of a test that fails after it. */
    List<String> lastNotes() { return lastNotes; }

    private void returnTo(Scope scope, State state, boolean keepMembers, String name) {
        // A test may close its broker, and Spring may have closed the context.
        if (broker.isClosed()) return;
        List<String> notes = broker.restore(state, keepMembers ? options().keepMembers() : options());
        for (String note : notes) if (shownNotes.add(note)) System.err.println("ottla: after " + name + ": " + note);
        lastNotes = notes.stream().map(note -> "after " + name + ": " + note).toList();
        setActive(scope);
        isClean = true;
        afterReturn.run();
    }

    private RestoreOptions options() { return new RestoreOptions().timeout(timeout); }

    private State cleanState() {
        State state = broker.remember();
        if (!isClean) broker.restore(state, options().keepMembers());
        return state;
    }

    private void activate(Scope scope) {
        if (scope != active && scope.state == null) {
            State before = instanceThread == Thread.currentThread() && scope.isWithin(active) ? beforeInstance : null;
            if (scope.parent.beforeInvocation != null) before = scope.parent.beforeInvocation;
            activate(scope.parent);
            scope.parent.state = scope.state = before != null ? before : broker.remember();
        } else if (scope != active) {
            active.state = broker.remember();
            broker.restore(scope.state, options().keepMembers());
        }
        setActive(scope);
    }

    private void setActive(Scope scope) {
        active = scope;
        isClean = false;
        beforeInstance = null;
        instanceThread = null;
    }

    private void take(Runnable work) {
        turn.lock();
        try {
            work.run();
        } catch (RuntimeException | Error e) {
            turn.unlock();
            throw e;
        }
    }
}
