import Foundation

/// The reason why a system does not let bubblewrap make a sandbox.
enum SandboxObstacle {
    case appArmor, kubernetes, container, systemd, kernel

    /// Guesses the cause from the place where this process runs. Returns nil for an error that is not a
    /// refusal.
    init?(of error: String) {
        let refusals = ["namespace", "not permitted", "Permission denied", "not implemented"]
        guard error.contains("bwrap:"), !error.contains("execvp"),
            refusals.contains(where: { error.contains($0) })
        else {
            return nil
        }
        let variables = ProcessInfo.processInfo.environment
        // AppArmor allows the namespace, and then refuses the first steps in it.
        if error.contains("RTM_NEWADDR") || error.contains("uid map: Permission denied") {
            self = .appArmor
        } else if variables["KUBERNETES_SERVICE_HOST"] != nil {
            self = .kubernetes
        } else if error.contains("max_*_namespaces") || error.contains("No space left") {
            self = .kernel
        } else if variables["INVOCATION_ID"] != nil {
            self = .systemd
        } else {
            let isContainer = ["/.dockerenv", "/run/.containerenv"].contains {
                FileManager.default.fileExists(atPath: $0)
            }
            self = isContainer || error.contains("mount proc") ? .container : .kernel
        }
    }

    /// Names the cause and its remedy.
    var advice: String {
        let remedy =
            switch self {
            case .appArmor:
                "AppArmor restricts user namespaces; install the profile "
                    + "cluster-configs/apparmor/arbutus-bwrap"
            case .kubernetes:
                "Kubernetes forbids the sandbox by default; apply the patch "
                    + "cluster-configs/kubernetes/functions.yaml"
            case .container:
                "Docker and Podman forbid the sandbox by default; use the options in "
                    + "cluster-configs/compose/functions.yaml"
            case .systemd:
                "The systemd unit may forbid namespaces; install the drop-in "
                    + "cluster-configs/systemd/functions.conf"
            case .kernel: "The kernel forbids user namespaces; install cluster-configs/sysctl/functions.conf"
            }
        return remedy + " (the manual's page Functions.md links to it)"
    }
}
