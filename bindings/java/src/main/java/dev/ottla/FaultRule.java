package dev.ottla;

import java.time.Duration;

/** Chooses requests and does one thing to them: {@code new FaultRule().api("Produce").error("NOT_ENOUGH_REPLICAS").times(2)}. */
public final class FaultRule extends RequestChoice<FaultRule> {
    /** A rule that only counts. */
    public FaultRule() {}
    /** Spares the first requests. */
    public FaultRule skip(int count) { return set("skip", count); }
    /** Ends after this number of hits; by default it stays. */
    public FaultRule times(int count) { return set("times", count); }
    /** Hits a request with this chance, up to 1. */
    public FaultRule chance(double chance) { return set("chance", chance); }
    /** Makes the chance repeatable. */
    public FaultRule seed(long seed) { return set("seed", seed); }
    /** Answers with this error, by Kafka's name or by a name that a client prints. */
    public FaultRule error(String errorName) { return set("error", errorName); }
    /** Answers with the error that has this code. */
    public FaultRule error(int code) { return set("error", code); }
    /** Holds the request or its answer back. */
    public FaultRule delay(Duration delay) { return set("delayMs", delay.toMillis()); }
    /** Closes the connection. */
    public FaultRule disconnect() { return set("disconnect", true); }
    /** Does not answer. */
    public FaultRule silence() { return set("silence", true); }
    /** {@code "before"}, the default, keeps the request from having its effect; {@code "after"} spoils only the answer. */
    public FaultRule when(String moment) { return set("when", moment); }
}
