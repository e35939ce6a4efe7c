import ArgumentParser
import Cipher
import Foundation
import Web

/// `arbutus certificates` creates a private certificate authority and signs a TLS certificate for each node.
struct CertificatesCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "certificates",
        abstract: "Creates a private certificate authority and TLS certificates for nodes.",
        discussion: """
            Writes ca.pem and ca.key, and HOST.pem and HOST.key for each node. Run the command again to add \
            or renew certificates; it reuses the existing authority. To make clients trust the authority, \
            set SSL_CERT_FILE=ca.pem. Keep ca.key off the nodes.
            """)

    @Argument(
        help:
            "Host name of each node. Append further names or IP addresses with commas, such as vm1,10.0.0.7.")
    var hosts: [String]

    @Option(
        name: .shortAndLong, help: ArgumentHelp("Output folder.", valueName: "dir"), completion: .directory)
    var out = "tls"

    mutating func run() throws {
        let nodes = hosts.map { $0.components(separatedBy: ",") }
        if let wrong = nodes.joined().first(where: { HostName($0) == nil || $0.hasPrefix("[") || $0 == "ca" })
        {
            throw SettingsError(
                "invalid host '\(Terminal.printable(wrong))'; use a name such as vm1, without a port")
        }
        let stored = ["pem", "key"].map { try? String(contentsOfFile: "\(out)/ca.\($0)", encoding: .utf8) }
        let isNew = ["pem", "key"].allSatisfy { access("\(out)/ca.\($0)", F_OK) != 0 }
        let authority =
            isNew ? Certificate.authority() : Certificate(text: stored[0] ?? "", key: stored[1] ?? "")
        if let days = authority?.daysLeft, days < Certificate.serverDays {
            let remedy = "create a new authority in a different --out folder"
            guard days > 0 else {
                throw SettingsError("the authority \(out)/ca.pem has expired or expires today; \(remedy)")
            }
            Terminal.say("warning: the authority and these certificates expire in \(days) days; \(remedy)")
        }
        let signed = try nodes.map { names in
            guard let certificate = authority?.signing(hosts: names + ["localhost", "127.0.0.1"]) else {
                throw SettingsError(
                    "cannot sign a certificate for \(names[0]) with \(out)/ca.pem and ca.key; restore both, "
                        + "or choose another --out"
                )
            }
            return (names[0], certificate)
        }
        if isNew, let authority { try write(authority, as: "ca") }
        for (name, certificate) in signed { try write(certificate, as: name) }
        Terminal.say(
            isNew
                ? "arbutus: created a new authority, because \(out) had none. Clients reject these "
                    + "certificates until they trust \(out)/ca.pem. To renew under an existing authority "
                    + "instead, name its folder with --out"
                : "arbutus: signed with the existing authority \(out)/ca.pem; clients need no change")
    }

    /// Replaces each file atomically, so that a running node never reads half of one.
    private func write(_ certificate: Certificate, as name: String) throws {
        try? FileManager.default.createDirectory(atPath: out, withIntermediateDirectories: true)
        for (path, text, mode) in [
            ("\(out)/\(name).key", certificate.key, 0o600), ("\(out)/\(name).pem", certificate.text, 0o644),
        ] {
            unlink(path + ".new")
            let file = open(path + ".new", O_WRONLY | O_CREAT | O_EXCL, mode_t(mode))
            defer { close(file) }
            guard file >= 0, Foundation.write(file, text, text.utf8.count) == text.utf8.count,
                rename(path + ".new", path) == 0
            else {
                throw SettingsError(
                    "cannot write \(path): \(String(cString: strerror(errno))); choose another --out")
            }
            try Terminal.print(path)
        }
    }
}
