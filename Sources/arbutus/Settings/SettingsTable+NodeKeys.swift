import HTTP

/// Lists the valid keys of a node's settings, for validation and error messages.
extension SettingsTable {
    /// Maps each key to a description of its valid values. The optional data share adds more keys.
    static let nodeKeys = OutputSettings.validValues.merging([
        "node.name": "a name of up to 64 letters, digits, dots, dashes and underscores",
        "node.data": "the path of a folder",
        "node.guest": "true (the node only computes tasks, and may disappear at any time) or false",
        "node.leave_when_idle": "a time such as 90s, 5m or 2h",
        "cluster.listen": "an address with its port, such as [::]:7480 or 10.0.0.7:7480",
        "cluster.advertise": "the address and port at which other nodes reach this one, such as vm1:7480",
        "cluster.seeds": "a list of addresses with ports, such as [\"vm1:7480\", \"vm2:7480\"]",
        "cluster.key_file": "the path of a cluster key file (create a key with: arbutus key new)",
        "web.listen": "an address with its port, such as 127.0.0.1:8480",
        "web.advertise":
            "an address by which browsers reach this node, such as vm1:8480 or https://vm1.example.org",
        "web.token_file": "the path of a file with a token",
        "web.tls.certificate_file": "the path of the node's certificate in PEM",
        "web.tls.key_file": "the path of the certificate's private key in PEM",
        "web.names":
            "a list of host names at which clients reach this node, without ports, such as "
            + "[\"arbutus.example.org\"]",
        "web.users": "own (the user who started the node, and root) or all (all users of this machine)",
        "web.private": "true (reading needs the token, too) or false",
        "web.origins": "a list of sites such as [\"https://maps.example.org\"], or [\"*\"] for all",
        "work.slots": "auto, or a number of tasks from 1 to 1024",
        "work.memory": "a size such as 8GB, or a percentage of the memory such as 60%",
        "work.scene_roots": "a list of folders with absolute paths",
        "work.python": "the path of a Python interpreter, such as /opt/arbutus-python/bin/python",
        "work.credential_hosts":
            "a list of server URLs without paths, such as [\"https://archive.example.org\"]",
        "work.retry_seconds": RetryPolicy.validSeconds,
        "log.level": LogfmtHandler.levels.joined(separator: ", "),
    ]) { first, _ in first }
}
