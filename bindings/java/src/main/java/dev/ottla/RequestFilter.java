package dev.ottla;

/** Chooses recorded requests: {@code new RequestFilter().api("OffsetCommit").group("billing")}. */
public final class RequestFilter extends RequestChoice<RequestFilter> {
    /** Chooses all requests. */
    public RequestFilter() {}
    /** Only the newest ones. */
    public RequestFilter last(int count) { return set("last", count); }
}
