public import Testing

// `scripts/run-tests` selects and schedules tests by these tags. Untagged tests only compute.

extension Tag {
    /// The test talks to nodes or servers over loopback, and mostly waits for them.
    @Tag public static var sockets: Self
    /// The test needs a browser, a database, the Python module, or a cluster of processes.
    @Tag public static var system: Self
    /// The test is too slow to run for every change, and a shorter one covers its feature.
    @Tag public static var nightly: Self
    /// The test uses a costly fixture that lives as long as its process or suite. The tests of one module and
    /// tier that have this tag run in one process.
    @Tag public static var sharedFixture: Self
}
