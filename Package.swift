// swift-tools-version: 6.2
import PackageDescription

// The program can do without the data share: ARBUTUS_SHARE=no leaves it and the tests out.
let hasShare = Context.environment["ARBUTUS_SHARE"] != "no"

// ARBUTUS_TESTS=PixelTests,EngineTests builds these test targets alone.
let chosenTests = Context.environment["ARBUTUS_TESTS"]?.split(separator: ",").map(String.init)

// The simulator's tests run clusters for days, so they need an optimised protocol. That takes five times as
// long to compile, so only a build that names them has it: `scripts/build --simulator-tests`, and that of CI.
let hasSimulatorTests = chosenTests?.contains("SimulatorTests") == true
// Without these passes, it compiles a sixth faster and runs a quarter slower, which is a gain for one run.
let skippedPasses = [
    "arc-sequence-opts", "function-signature-opts", "late-release-hoisting", "loop-invariant-code-motion",
    "loop-unroll", "release-hoisting", "retain-sinking",
].flatMap { ["-Xllvm", "-sil-disable-pass=\($0)"] }
// The protocol consists of values, whose exclusive access the compiler checks without help at run time.
let simulated: [SwiftSetting] =
    hasSimulatorTests ? [.unsafeFlags(["-O", "-enforce-exclusivity=unchecked"] + skippedPasses)] : []

// A debug build of the program contains the Swift runtime, unless it has a sanitizer.
let staticRuntime = Context.environment["ARBUTUS_SANITIZER"] == nil ? ["-static-stdlib"] : []
// It also calls `skipValidationOfOptions` instead of ArgumentParser's function with this symbol.
let skippedValidation = [
    "-Xlinker", "--wrap=$s14ArgumentParser17ParsableArgumentsPAAE9_validate6parentyAA8InputKeyVSg_tKFZ",
]

let package = Package(
    name: "arbutus",
    products: [
        .executable(name: "arbutus", targets: ["arbutus", "FastStart"])
    ],
    dependencies: [
        .package(url: "https://github.com/apple/swift-argument-parser", exact: "1.8.2"),
        .package(url: "https://github.com/jpsim/Yams", exact: "6.2.2"),
        .package(url: "https://github.com/hummingbird-project/hummingbird", exact: "2.28.1", traits: []),
        .package(url: "https://github.com/apple/swift-log", exact: "1.16.2"),
        .package(url: "https://github.com/apple/swift-nio", exact: "2.101.2"),
        .package(url: "https://github.com/apple/swift-protobuf", exact: "1.39.0", traits: []),
    ],
    targets: [
        // The targets are in the order of Sources/README.md.
        .executableTarget(
            name: "arbutus",
            dependencies: [
                "API", "Basics", "Blobs", "Catalogues", "Cipher", "Client", "Cluster", "Engine", "Files",
                "Formats", "Functions", "HTTP", "MapTiles", "NodeDisk", "NodeRuntime", "NodeScenes",
                "NodeState", "NodeWork", "ObjectStorage", "Plans", "Platform", "Products", "Projection",
                "Render", "Requests", "Sample", "Scenes", "Services", "Simulator", "Threads", "Vectors",
                "Web", "Writers", "Yams",
                .product(name: "Logging", package: "swift-log"),
                .product(name: "ArgumentParser", package: "swift-argument-parser"),
            ] + (hasShare ? ["DataShare", "Entries", "ShareNode", "ShareWeb"] : []),
            exclude: [hasShare ? "Shareless" : "Share"]),

        // Language
        .target(name: "Requests", dependencies: ["Basics", "CKernels"], plugins: ["EmbedFiles"]),
        .target(name: "Plans", dependencies: ["Basics", "CKernels", "Requests"]),

        // Input
        .target(
            name: "Files",
            dependencies: [
                "Basics", "Blobs", "CGDAL", "CISAL", "CKernels", "HTTP", "Platform", "Threads",
            ]),
        .target(name: "Projection", dependencies: ["Basics", "CGDAL", "Files", "Threads"]),
        .target(
            name: "Formats",
            dependencies: [
                "Basics", "Blobs", "CGDAL", "CISAL", "CKernels", "Files", "Models", "Platform", "Projection",
                "Requests", "Threads",
            ]),
        .target(
            name: "Products",
            dependencies: ["Basics", "CKernels", "Cipher", "Files", "Formats", "Requests", "Yams"],
            exclude: ["Profiles"], plugins: ["EmbedFiles"]),
        .target(
            name: "Scenes",
            dependencies: [
                "Archives", "Basics", "Files", "Formats", "Plans", "Products", "Projection", "Requests",
                "Threads", "Vectors",
            ]),
        .target(
            name: "Catalogues",
            dependencies: ["Basics", "Formats", "Products", "Projection", "Requests", "Scenes", "Writers"]),
        .target(
            name: "Services",
            dependencies: ["Basics", "Catalogues", "HTTP", "Products", "Requests", "Scenes"]),
        .target(name: "Features", dependencies: ["Basics", "CExpat", "CISAL"]),
        .target(
            name: "Vectors",
            dependencies: [
                "Basics", "CGDAL", "Features", "Files", "Formats", "Plans", "Projection", "Requests",
                "Threads",
            ]),
        .target(name: "Archives", dependencies: ["Basics", "CGDAL", "Files"]),
        .target(
            name: "Gazetteer",
            dependencies: ["Basics", "CGDAL", "Files", "Formats", "Platform", "Projection"]),

        // Compute
        .target(
            name: "Render",
            dependencies: [
                "Basics", "CGDAL", "CKernels", "Files", "Formats", "Functions", "Models", "Plans", "Platform",
                "Projection", "Requests", "Tables", "Threads", "Writers",
            ]),
        .target(name: "Models", dependencies: ["Basics", "CKernels", "Requests"]),
        .target(
            name: "Functions",
            dependencies: [
                "Basics", "Blobs", "Plans", "Platform", "Projection", "Requests", "Threads",
            ],
            plugins: ["EmbedFiles"]),
        .target(name: "CKernels", cSettings: [.unsafeFlags(["-O3", "-ffp-contract=off"])]),
        .target(
            name: "Sample", dependencies: ["Basics", "CGDAL", "Files", "Products", "Projection"]),

        // Output
        .target(
            name: "Writers",
            dependencies: [
                "Basics", "CGDAL", "CISAL", "CKernels", "CPNG", "Files", "Plans", "Platform", "Projection",
                "Requests",
            ]),
        .target(
            name: "Tables",
            dependencies: ["Basics", "CKernels", "MapTiles", "Plans", "Projection", "Requests"]),
        .target(
            name: "MapTiles",
            dependencies: [
                "Basics", "CGDAL", "Files", "Formats", "Plans", "Platform", "Projection", "Requests",
                "Writers",
            ]),
        .target(name: "ObjectStorage", dependencies: ["Basics", "CGDAL", "Files"]),

        // Jobs
        .target(
            name: "Engine",
            dependencies: [
                "Basics", "Blobs", "Files", "Formats", "Functions", "Plans", "Platform", "Products",
                "Projection",
                "Render", "Requests", "Scenes", "Tables", "Threads", "Vectors", "Writers",
            ]),
        .target(
            name: "Previews",
            dependencies: [
                "Basics", "Engine", "Files", "Formats", "Functions", "MapTiles", "Plans", "Platform",
                "Projection",
                "Render", "Requests", "Scenes", "Tables", "Threads", "Writers",
            ]),
        .target(name: "Blobs", dependencies: ["CISAL", "CKernels", "Platform"]),

        // Protocol
        .target(name: "Cluster", swiftSettings: simulated),
        .target(
            name: "Wire",
            dependencies: ["Cluster", .product(name: "SwiftProtobuf", package: "swift-protobuf")],
            exclude: ["Protos"]),
        .target(
            name: "Transport",
            dependencies: [
                "Cipher", "Cluster", "Sodium", "Threads",
                .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "NIOPosix", package: "swift-nio"),
            ]),
        .target(name: "Simulator", dependencies: ["Cluster"], swiftSettings: simulated),

        // Node
        .target(
            name: "NodeRuntime",
            dependencies: [
                "API", "Basics", "Blobs", "Catalogues", "Cluster", "Engine", "Files", "Formats", "Functions",
                "Journals", "MapTiles", "NodeDisk", "NodeScenes", "NodeState", "NodeWork", "ObjectStorage",
                "Plans", "Platform", "Previews", "Products", "Projection", "Render", "Requests", "Scenes",
                "Sodium", "Threads", "Transfers", "Transport", "Wire", "Writers",
                .product(name: "Logging", package: "swift-log"),
            ]),
        .target(
            name: "NodeWork",
            dependencies: [
                "API", "Basics", "Blobs", "Cluster", "Engine", "Files", "Formats", "Functions", "Journals",
                "NodeDisk", "NodeScenes", "NodeState", "Plans", "Platform", "Previews", "Products",
                "Projection", "Render", "Requests",
                "Scenes", "Sodium", "Threads", "Transfers", "Transport", "Vectors", "Wire", "Writers",
                .product(name: "Logging", package: "swift-log"),
            ]),
        .target(
            name: "NodeState",
            dependencies: [
                "API", "Basics", "Blobs", "Cluster", "Plans", "Projection", "Requests", "Sodium", "Threads",
                "Transport",
            ]),
        .target(
            name: "NodeDisk",
            dependencies: [
                "API", "Blobs", "Cluster", "Engine", "Journals", "NodeState", "ObjectStorage", "Platform",
                "Sodium", "Threads", "Wire", "Writers",
                .product(name: "Logging", package: "swift-log"),
            ]),
        .target(
            name: "NodeScenes",
            dependencies: [
                "Basics", "Catalogues", "Cluster", "Engine", "Journals", "NodeState", "Requests", "Scenes",
                "Threads", "Transfers", "Wire", .product(name: "Logging", package: "swift-log"),
            ]),
        .target(
            name: "Transfers",
            dependencies: [
                "Basics", "Blobs", "Cluster", "Engine", "Files", "Journals", "NodeDisk", "NodeState",
                "Platform", "Threads", "Transport", "Wire",
                .product(name: "Logging", package: "swift-log"),
            ]),
        .target(name: "Journals", dependencies: ["CSQLite", "Threads"]),
        .target(
            name: "Web",
            dependencies: [
                "API", "Basics", "Blobs", "Catalogues", "Cipher", "Cluster", "Engine", "Files", "Gazetteer",
                "MapTiles", "NodeDisk", "NodeRuntime", "NodeScenes", "NodeState", "Plans", "Platform",
                "Previews", "Products", "Projection", "Requests", "Sodium", "Tables", "Threads", "Transfers",
                "Transport", "Vectors", "Wire",
                .product(name: "Hummingbird", package: "hummingbird"),
                .product(name: "HummingbirdCore", package: "hummingbird"),
                .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "NIOPosix", package: "swift-nio"),
                .product(name: "NIOFoundationEssentialsCompat", package: "swift-nio"),
                .product(name: "NIOHTTP1", package: "swift-nio"),
            ], resources: [.copy("Resources")]),
        .target(name: "API"),
        .target(name: "Client", dependencies: ["API", "Basics", "Blobs", "HTTP", "Requests", "Threads"]),

        // Share
        .target(name: "Entries", dependencies: ["Basics", "Features"]),
        .target(
            name: "ShareNode",
            dependencies: [
                "Basics", "Blobs", "Cluster", "Entries", "MapTiles", "NodeDisk", "NodeRuntime", "NodeState",
                "Platform", "Sodium", "Threads", "Transfers", "Transport", "Wire",
                .product(name: "Logging", package: "swift-log"),
            ]),
        .target(
            name: "ShareWeb",
            dependencies: [
                "API", "Basics", "Blobs", "Entries", "NodeRuntime", "ShareNode", "Vectors", "Web",
                .product(name: "Hummingbird", package: "hummingbird"),
                .product(name: "NIOCore", package: "swift-nio"),
            ], resources: [.copy("Resources")]),
        .target(
            name: "DataShare",
            dependencies: [
                "Basics", "CPostgres", "Cluster", "Entries", "NodeState", "Platform", "Requests", "Threads",
                .product(name: "Logging", package: "swift-log"),
            ]),

        // Benchmarks
        .target(name: "Figures", dependencies: ["Cluster", "Simulator"], swiftSettings: simulated),
        .executableTarget(
            name: "measure",
            dependencies: [
                "Basics", "Cipher", "Cluster", "Figures", "NodeState", "Sodium", "Transfers", "Transport",
                .product(name: "ArgumentParser", package: "swift-argument-parser"),
            ]),

        // Support
        .target(name: "Basics"),
        .target(name: "Platform", dependencies: ["Basics", "CISAL", "CKernels", "Threads"]),
        .target(
            name: "FastStart", swiftSettings: [.unsafeFlags(staticRuntime, .when(configuration: .debug))],
            linkerSettings: [.unsafeFlags(staticRuntime + skippedValidation, .when(configuration: .debug))]),
        .target(name: "Threads"),
        .target(name: "HTTP", dependencies: ["CCurl", "Sodium", "Threads"]),
        .target(name: "Cipher", dependencies: ["COpenSSL", "Sodium"]),
        .target(name: "Sodium", dependencies: ["CSodium"]),
        .plugin(name: "EmbedFiles", capability: .buildTool()),
        .systemLibrary(name: "CCurl", pkgConfig: "libcurl", providers: [.apt(["libcurl4-openssl-dev"])]),
        .systemLibrary(name: "CExpat", pkgConfig: "expat", providers: [.apt(["libexpat1-dev"])]),
        .systemLibrary(name: "CGDAL", pkgConfig: "gdal", providers: [.apt(["libgdal-dev"])]),
        .systemLibrary(name: "CISAL", pkgConfig: "libisal", providers: [.apt(["libisal-dev"])]),
        .systemLibrary(name: "COpenSSL", pkgConfig: "openssl", providers: [.apt(["libssl-dev"])]),
        .systemLibrary(name: "CPNG", pkgConfig: "libpng", providers: [.apt(["libpng-dev"])]),
        .systemLibrary(name: "CPostgres", pkgConfig: "libpq", providers: [.apt(["libpq-dev"])]),
        .systemLibrary(name: "CSQLite", pkgConfig: "sqlite3", providers: [.apt(["libsqlite3-dev"])]),
        .systemLibrary(name: "CSodium", pkgConfig: "libsodium", providers: [.apt(["libsodium-dev"])]),

        // Tests
        .target(name: "Fuzzing", path: "Tests/Fuzzing"),
        .target(name: "TestSupport", path: "Tests/TestSupport"),
        .target(name: "TestClock", dependencies: ["Threads"], path: "Tests/TestClock"),
        .target(name: "CDiskFaults", path: "Tests/CDiskFaults"),
        .target(name: "RealData", path: "Tests/RealData"),
        .testTarget(name: "ThreadsTests", dependencies: ["TestClock", "Threads"]),
        .testTarget(
            name: "LanguageTests",
            dependencies: ["Basics", "CKernels", "Fuzzing", "Models", "Plans", "Requests"]),
        .testTarget(name: "ClusterTests", dependencies: ["Cluster"]),
        .testTarget(
            name: "SimulatorTests", dependencies: ["Cluster", "Figures", "Simulator"],
            exclude: ["kept-runs.txt"]),
        .testTarget(name: "StyleTests"),
        .testTarget(name: "HTTPTests", dependencies: ["HTTP"]),
        .testTarget(
            name: "InputTests",
            dependencies: [
                "Basics", "CGDAL", "Features", "Files", "Formats", "Plans", "Platform", "Projection",
                "Requests", "Vectors",
            ]),
        .testTarget(
            name: "PixelTests",
            dependencies: [
                "Basics", "CGDAL", "CKernels", "CPNG", "Files", "Formats", "MapTiles", "Platform",
                "Projection", "Render", "Requests", "Tables", "Writers",
            ]),
        .testTarget(name: "GeodataTests", dependencies: ["Basics", "Gazetteer", "ObjectStorage"]),
        .testTarget(name: "JournalsTests", dependencies: ["Journals", "Threads"]),
        .testTarget(name: "BlobsTests", dependencies: ["Blobs", "CKernels", "Sodium"]),
        .testTarget(
            name: "NodeRuntimeTests",
            dependencies: [
                "API", "Basics", "Blobs", "CGDAL", "Catalogues", "Cluster", "Engine", "Entries", "Files",
                "Journals", "NodeDisk", "NodeRuntime", "NodeScenes", "NodeState", "NodeWork", "ObjectStorage",
                "Plans", "Platform", "Projection", "Requests", "Sample", "Scenes", "ShareNode", "Sodium",
                "TestClock", "Threads", "Transfers", "Transport", "Wire", "Writers",
                .product(name: "Logging", package: "swift-log"),
            ]),
        .testTarget(
            name: "TransportTests",
            dependencies: [
                "CSodium", "Cipher", "Cluster", "Sodium", "Transport",
                .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "NIOEmbedded", package: "swift-nio"),
                .product(name: "NIOPosix", package: "swift-nio"),
            ]),
        .testTarget(name: "WireTests", dependencies: ["Cluster", "Wire"]),
        .testTarget(
            name: "WebTests",
            dependencies: [
                "API", "Basics", "Cluster", "Engine", "Entries", "Files", "Formats", "Fuzzing", "NodeRuntime",
                "NodeScenes", "NodeState", "NodeWork", "ObjectStorage", "Plans", "Platform", "Projection",
                "Requests", "Sample", "Services", "ShareNode", "ShareWeb", "TestClock", "Threads",
                "Transport", "Vectors", "Web", "Writers", "arbutus",
                .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "NIOEmbedded", package: "swift-nio"),
                .product(name: "NIOFoundationEssentialsCompat", package: "swift-nio"),
                .product(name: "HummingbirdCore", package: "hummingbird"),
                .product(name: "Logging", package: "swift-log"),
            ]),
        .testTarget(
            name: "ClientTests",
            dependencies: [
                "API", "Client", "Cluster", "Engine", "NodeDisk", "NodeRuntime", "NodeState", "Platform",
                "Requests", "Sample", "ShareNode", "ShareWeb", "TestClock", "Threads", "Web", "arbutus",
                .product(name: "Logging", package: "swift-log"),
                .product(name: "ArgumentParser", package: "swift-argument-parser"),
            ]),
        .testTarget(
            name: "EngineTests",
            dependencies: [
                "Basics", "Blobs", "CDiskFaults", "CGDAL", "Engine", "Files", "Formats", "Fuzzing",
                "MapTiles", "Plans", "Platform", "Previews", "Projection", "RealData", "Render", "Requests",
                "Scenes", "Threads", "Writers",
            ]),
        .testTarget(
            name: "ScenesTests",
            dependencies: [
                "Archives", "Basics", "CGDAL", "Catalogues", "Files", "Formats", "Products", "Projection",
                "RealData", "Requests", "Scenes",
            ]),
        .testTarget(
            name: "ServicesTests",
            dependencies: [
                "Basics", "Catalogues", "HTTP", "Products", "RealData", "Requests", "Scenes", "Services",
            ]),
        .testTarget(
            name: "DataShareTests",
            dependencies: [
                "Basics", "Cluster", "DataShare", "Entries", "NodeState", "Requests", "Threads",
                .product(name: "Logging", package: "swift-log"),
            ]),
        .testTarget(name: "EntriesTests", dependencies: ["Entries", "Features", "Fuzzing"]),
        .testTarget(name: "SampleTests", dependencies: ["Basics", "Formats", "Projection", "Sample"]),
        .testTarget(name: "EndToEndTests", dependencies: ["CGDAL", "Files", "Fuzzing"]),
        .testTarget(
            name: "ArbutusTests",
            dependencies: [
                "API", "Basics", "CGDAL", "Client", "Cluster", "Engine", "Files", "NodeRuntime", "NodeScenes",
                "Plans", "Platform", "Projection", "RealData", "Render", "Requests", "Services", "Threads",
                "Web", "Yams", "arbutus",
                .product(name: "ArgumentParser", package: "swift-argument-parser"),
            ]),
    ],
    swiftLanguageModes: [.v6]
)

// The folders below Sources; Sources/README.md says what each is for.
let groups = [
    "Language": ["Plans", "Requests"],
    "Input": [
        "Archives", "Catalogues", "Features", "Files", "Formats", "Gazetteer", "Products", "Projection",
        "Scenes", "Services", "Vectors",
    ],
    "Compute": ["CKernels", "Functions", "Models", "Render", "Sample"],
    "Output": ["MapTiles", "ObjectStorage", "Tables", "Writers"],
    "Jobs": ["Blobs", "Engine", "Previews"],
    "Protocol": ["Cluster", "Simulator", "Transport", "Wire"],
    "Node": [
        "API", "Client", "Journals", "NodeDisk", "NodeRuntime", "NodeScenes", "NodeState", "NodeWork",
        "Transfers", "Web",
    ],
    "Share": ["DataShare", "Entries", "ShareNode", "ShareWeb"],
    "Benchmarks": ["Figures", "measure"],
    "Support": [
        "Basics", "CCurl", "CExpat", "CGDAL", "CISAL", "COpenSSL", "CPNG", "CPostgres", "CSQLite", "CSodium",
        "Cipher", "EmbedFiles", "FastStart", "HTTP", "Platform", "Sodium", "Threads",
    ],
]
for target in package.targets {
    guard let group = groups.first(where: { $0.value.contains(target.name) })?.key else { continue }
    target.path = "Sources/\(group)/\(target.name)"
}

for target in package.targets where [.regular, .executable, .test].contains(target.type) {
    target.swiftSettings =
        (target.swiftSettings ?? []) + [
            .enableUpcomingFeature("ExistentialAny"),
            .enableUpcomingFeature("InternalImportsByDefault"),
            .enableUpcomingFeature("MemberImportVisibility"),
        ]
}

// Optimising a module takes about five times as long as compiling it without, and a sixth less with -Osize.
// Debug builds optimise only the hot modules. Release builds optimise these and the protocol for speed, and
// the others for size, except for the cold modules, in which no job spends any time.
let hotModules = [
    "Basics", "Blobs", "Formats", "Gazetteer", "MapTiles", "Models", "Platform", "Products", "Projection",
    "Render", "Sample", "StyleTests", "Tables", "Threads", "Writers",
]
let coldModules = ["Client", "DataShare", "Services", "ShareNode", "ShareWeb", "Web", "arbutus"]
for target in package.targets where target.name != "Cluster" {
    let flags = coldModules.contains(target.name) ? ["-Onone", "-assert-config", "Release"] : ["-Osize"]
    // LLVM's optimiser takes an eighth of the hot modules' build, and makes jobs only about 1 % faster.
    target.swiftSettings? += [
        hotModules.contains(target.name)
            ? .unsafeFlags(["-Osize", "-Xfrontend", "-disable-llvm-optzns"], .when(configuration: .debug))
            : .unsafeFlags(flags, .when(configuration: .release))
    ]
}

for target in package.targets where target.type == .test { target.dependencies.append("TestSupport") }

// scripts/build turns warnings into errors with the compiler and the systems that we test.
if Context.environment["ARBUTUS_WARNINGS"] == "error" {
    for target in package.targets where [.regular, .executable, .test].contains(target.type) {
        // An expression whose types take several seconds to infer is an error too. The limit counts steps.
        target.swiftSettings? += [
            .treatAllWarnings(as: .error), .unsafeFlags(["-Xfrontend", "-solver-scope-threshold=200000"]),
        ]
        target.cSettings = (target.cSettings ?? []) + [.treatAllWarnings(as: .error)]
    }
}

if !hasShare {
    let share = ["DataShare", "Entries", "ShareNode", "ShareWeb", "CPostgres"]
    package.targets.removeAll { $0.type == .test || share.contains($0.name) }
}

package.targets.removeAll { target in
    target.type == .test && !(chosenTests?.contains(target.name) ?? (target.name != "SimulatorTests"))
}

if chosenTests == ["SimulatorTests"] {
    package.targets.removeAll {
        !["Cluster", "Figures", "Simulator", "SimulatorTests", "TestSupport"].contains($0.name)
    }
    (package.products, package.dependencies) = ([], [])
}
