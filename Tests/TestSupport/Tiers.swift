public import Testing

// `scripts/run-tests` chooses and schedules tests by these tags. A test without one only computes.

extension Tag {
    /// The test talks to nodes or servers over loopback, and mostly waits for them.
    @Tag public static var sockets: Self
    /// The test needs a browser, a database, the Python module, or a cluster of processes.
    @Tag public static var system: Self
    /// The test is too long for each change, and a shorter one covers its feature.
    @Tag public static var nightly: Self
}
