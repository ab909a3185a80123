package dev.ottla;

/** Further work for {@link OttlaBroker#clear(ClearOptions)}. */
public final class ClearOptions extends Fields<ClearOptions> {
    /** Asks for nothing more. */
    public ClearOptions() {}
    /** Also removes the schemas of the registry. */
    public ClearOptions schemas() { return set("schemas", true); }
    /** Writes the seeds again afterwards. */
    public ClearOptions reseed() { return set("reseed", true); }
}
