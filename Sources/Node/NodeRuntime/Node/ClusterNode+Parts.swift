// The parts of a node that others ask, each a type in `Parts`.

extension ClusterNode {
    /// Asks this node and others.
    public var questions: PeerQuestions {
        PeerQuestions(id: id, peers: shell.parts.peers, answers: answers, threads: asking)
    }

    /// The cluster's keys.
    public var keys: ClusterKeys {
        ClusterKeys(loop: loop, waiters: waiters, requests: keyRequests, logger: logger)
    }

    /// The copies of outputs in object storage.
    public var copies: StorageCopies { StorageCopies(id: id, own: answers.copies, questions: questions) }

    /// Renders tasks again, and compares them.
    public var verifier: TaskVerifier { TaskVerifier(node: self) }

    /// Scenes and estimates before a job.
    public var previews: JobPreviews { JobPreviews(node: self) }

    /// Tiles, values and series of mosaics.
    public var pixels: PixelQueries { PixelQueries(node: self) }
}
