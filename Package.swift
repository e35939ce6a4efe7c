// swift-tools-version: 6.2
import PackageDescription

// The program can do without the data share: ARBUTUS_SHARE=no leaves it and the tests out.
let hasShare = Context.environment["ARBUTUS_SHARE"] != "no"

// ARBUTUS_TESTS=RasterTests,EngineTests builds these test targets alone.
let chosenTests = Context.environment["ARBUTUS_TESTS"]?.split(separator: ",").map(String.init)

// These small modules draw whole scenes and maps, or read all sources: many minutes without it.
let optimized: [SwiftSetting] = [.unsafeFlags(["-O"], .when(configuration: .debug))]

// The simulator's tests run clusters for days, so they need an optimised protocol. That takes five times as
// long to compile, and so they have a build of their own: `scripts/build --simulator-tests`.
let isSimulatorBuild = chosenTests == ["SimulatorTests"]
let simulated = isSimulatorBuild ? optimized : []

let package = Package(
    name: "arbutus",
    products: [
        .executable(name: "arbutus", targets: ["arbutus"])
    ],
    dependencies: [
        .package(url: "https://github.com/apple/swift-argument-parser", exact: "1.8.2"),
        .package(url: "https://github.com/jpsim/Yams", exact: "6.2.2"),
        .package(url: "https://github.com/groue/GRDB.swift", exact: "7.10.0"),
        .package(url: "https://github.com/hummingbird-project/hummingbird", exact: "2.28.1", traits: []),
        .package(url: "https://github.com/apple/swift-log", exact: "1.16.2"),
        .package(url: "https://github.com/apple/swift-nio", exact: "2.101.2"),
        .package(url: "https://github.com/apple/swift-protobuf", exact: "1.39.0", traits: []),
    ],
    targets: [
        .systemLibrary(name: "CGDAL", pkgConfig: "gdal", providers: [.apt(["libgdal-dev"])]),
        .systemLibrary(name: "CISAL", pkgConfig: "libisal", providers: [.apt(["libisal-dev"])]),
        .systemLibrary(name: "CSodium", pkgConfig: "libsodium", providers: [.apt(["libsodium-dev"])]),
        .systemLibrary(name: "COpenSSL", pkgConfig: "libcrypto", providers: [.apt(["libssl-dev"])]),
        .systemLibrary(name: "CPostgres", pkgConfig: "libpq", providers: [.apt(["libpq-dev"])]),
        .systemLibrary(name: "CCurl", pkgConfig: "libcurl", providers: [.apt(["libcurl4-openssl-dev"])]),
        .target(name: "CKernels", cSettings: [.unsafeFlags(["-O3", "-ffp-contract=off"])]),
        .target(name: "Mosaic", dependencies: ["CKernels"], plugins: ["EmbedProfiles"]),
        .target(name: "Models", dependencies: ["Mosaic", "CKernels"], swiftSettings: optimized),
        .target(name: "Threads"),
        .target(name: "Cluster", swiftSettings: simulated),
        .target(name: "Simulator", dependencies: ["Cluster"], swiftSettings: simulated),
        .target(
            name: "Raster",
            dependencies: ["Mosaic", "Models", "Threads", "HTTP", "Blobs", "CGDAL", "CISAL", "CKernels"]),
        .target(name: "Journals", dependencies: [.product(name: "GRDB", package: "GRDB.swift")]),
        .target(name: "Sodium", dependencies: ["CSodium"]),
        .target(name: "Cipher", dependencies: ["Sodium", "COpenSSL"]),
        .target(name: "Blobs", dependencies: ["CKernels", "CISAL"]),
        .target(
            name: "Transport",
            dependencies: [
                "Cluster", "Sodium", "Cipher",
                .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "NIOPosix", package: "swift-nio"),
            ]),
        .target(
            name: "Wire",
            dependencies: ["Cluster", .product(name: "SwiftProtobuf", package: "swift-protobuf")],
            exclude: ["Protos"]),
        .target(name: "Features", dependencies: ["Mosaic", "CISAL"]),
        .target(name: "Vectors", dependencies: ["Features", "Mosaic", "Raster", "Threads", "CGDAL"]),
        .target(name: "Archives", dependencies: ["Raster", "CGDAL"]),
        .target(name: "ObjectStorage", dependencies: ["Raster", "CGDAL"]),
        .target(name: "Gazetteer", dependencies: ["Mosaic", "Raster", "CGDAL"], swiftSettings: optimized),
        .target(
            name: "Scenes",
            dependencies: [
                "Mosaic", "Raster", "Vectors", "Archives", "Cipher", "Threads", "CKernels", "Yams",
            ],
            exclude: ["Profiles"], plugins: ["EmbedProfiles"]),
        .plugin(name: "EmbedProfiles", capability: .buildTool()),
        .target(
            name: "Sample", dependencies: ["Mosaic", "Raster", "Scenes", "CGDAL"], swiftSettings: optimized),
        .target(name: "Engine", dependencies: ["Mosaic", "Raster", "Blobs", "Scenes", "Vectors", "Threads"]),
        .target(
            name: "NodeRuntime",
            dependencies: [
                "Cluster", "Transport", "Wire", "Sodium", "Cipher", "Engine", "Mosaic", "Raster", "Scenes",
                "Blobs", "Journals", "Threads", "ObjectStorage", "Vectors", "API",
                .product(name: "Logging", package: "swift-log"),
            ]),
        .target(
            name: "Web",
            dependencies: [
                "NodeRuntime", "Cluster", "Wire", "Mosaic", "Raster", "Scenes", "Sodium", "Blobs",
                "Transport", "Gazetteer", "API", "Engine", "Vectors", "Threads", "Cipher",
                .product(name: "Hummingbird", package: "hummingbird"),
                .product(name: "HummingbirdCore", package: "hummingbird"),
                .product(name: "HummingbirdTLS", package: "hummingbird"),
                .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "NIOPosix", package: "swift-nio"),
                .product(name: "NIOFoundationEssentialsCompat", package: "swift-nio"),
                .product(name: "NIOHTTP1", package: "swift-nio"),
            ], resources: [.copy("Resources")]),
        .target(name: "HTTP", dependencies: ["CCurl"]),
        .target(name: "Services", dependencies: ["HTTP", "Mosaic", "Scenes", "Sodium"]),
        .target(name: "API"),
        .target(name: "Client", dependencies: ["API", "Sodium", "HTTP"]),
        .target(name: "Entries", dependencies: ["Features", "Mosaic"]),
        .target(
            name: "ShareNode",
            dependencies: [
                "NodeRuntime", "Cluster", "Transport", "Wire", "Engine", "Entries", "Mosaic", "Raster",
                "Blobs",
                "Sodium", "Threads", .product(name: "Logging", package: "swift-log"),
            ]),
        .target(
            name: "ShareWeb",
            dependencies: [
                "Web", "ShareNode", "NodeRuntime", "Entries", "Mosaic", "Raster", "Vectors", "Blobs",
                .product(name: "Hummingbird", package: "hummingbird"),
                .product(name: "NIOCore", package: "swift-nio"),
            ], resources: [.copy("Resources")]),
        .target(
            name: "DataShare",
            dependencies: [
                "CPostgres", "NodeRuntime", "Cluster", "Entries", "Mosaic", "Raster",
                .product(name: "Logging", package: "swift-log"),
            ]),
        .executableTarget(
            name: "arbutus",
            dependencies: [
                "Mosaic", "Raster", "Blobs", "Scenes", "Engine", "Sample", "Cluster", "Simulator",
                "NodeRuntime", "Web", "Client", "Services", "Threads", "Vectors", "ObjectStorage", "API",
                "Cipher", "Yams",
                .product(name: "Logging", package: "swift-log"),
                .product(name: "ArgumentParser", package: "swift-argument-parser"),
            ] + (hasShare ? ["DataShare", "Entries", "ShareNode", "ShareWeb"] : []),
            exclude: [hasShare ? "Shareless" : "Share"]),
        .target(name: "Fuzzing", path: "Tests/Fuzzing"),
        .target(name: "TestSupport", path: "Tests/TestSupport"),
        .target(name: "CDiskFaults", path: "Tests/CDiskFaults"),
        .target(name: "RealData", path: "Tests/RealData"),
        .testTarget(name: "ThreadsTests", dependencies: ["Threads"]),
        .testTarget(name: "MosaicTests", dependencies: ["Mosaic", "Models", "CKernels", "Fuzzing"]),
        .testTarget(name: "ClusterTests", dependencies: ["Cluster"]),
        .testTarget(
            name: "SimulatorTests", dependencies: ["Cluster", "Simulator"], exclude: ["kept-runs.txt"]),
        .testTarget(name: "StyleTests", swiftSettings: optimized),
        .testTarget(name: "HTTPTests", dependencies: ["HTTP"]),
        .testTarget(
            name: "RasterTests",
            dependencies: ["Raster", "Mosaic", "Features", "Vectors", "Archives", "CKernels", "CGDAL"]),
        .testTarget(name: "GeodataTests", dependencies: ["ObjectStorage", "Gazetteer", "Raster", "Mosaic"]),
        .testTarget(
            name: "JournalsTests", dependencies: ["Journals", .product(name: "GRDB", package: "GRDB.swift")]),
        .testTarget(name: "BlobsTests", dependencies: ["Blobs", "CKernels", "Sodium"]),
        .testTarget(
            name: "NodeRuntimeTests",
            dependencies: [
                "NodeRuntime", "Cluster", "Transport", "Wire", "Engine", "Mosaic", "Raster", "Blobs",
                "Journals", "Scenes", "Sample", "CGDAL", "Entries", "ShareNode", "ObjectStorage", "API",
                .product(name: "GRDB", package: "GRDB.swift"),
                .product(name: "Logging", package: "swift-log"),
            ]),
        .testTarget(
            name: "TransportTests",
            dependencies: [
                "Transport", "Sodium", "Cipher", "CSodium", "Cluster",
                .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "NIOPosix", package: "swift-nio"),
            ]),
        .testTarget(name: "WireTests", dependencies: ["Wire", "Cluster"]),
        .testTarget(
            name: "WebTests",
            dependencies: [
                "Web", "arbutus", "NodeRuntime", "Cluster", "Engine", "Mosaic", "Raster", "Sample",
                "Services", "Transport", "ShareNode", "ShareWeb", "Entries", "Fuzzing", "API",
                "ObjectStorage", "Vectors",
                .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "NIOEmbedded", package: "swift-nio"),
                .product(name: "NIOFoundationEssentialsCompat", package: "swift-nio"),
                .product(name: "HummingbirdCore", package: "hummingbird"),
                .product(name: "Logging", package: "swift-log"),
            ]),
        .testTarget(
            name: "ClientTests",
            dependencies: [
                "Client", "arbutus", "Web", "NodeRuntime", "Cluster", "Engine", "Sample", "Mosaic",
                "API", "ShareNode", "ShareWeb",
                .product(name: "Logging", package: "swift-log"),
                .product(name: "ArgumentParser", package: "swift-argument-parser"),
            ]),
        .testTarget(
            name: "EngineTests",
            dependencies: [
                "Engine", "Mosaic", "Raster", "Scenes", "Blobs", "CGDAL", "RealData", "Fuzzing",
                "CDiskFaults",
            ]),
        .testTarget(
            name: "ScenesTests",
            dependencies: ["Mosaic", "Raster", "Scenes", "Archives", "CGDAL", "RealData"]),
        .testTarget(name: "ServicesTests", dependencies: ["Services", "HTTP", "Mosaic", "Scenes"]),
        .testTarget(
            name: "DataShareTests",
            dependencies: [
                "DataShare", "NodeRuntime", "Cluster", "Entries", "Mosaic",
                .product(name: "Logging", package: "swift-log"),
            ]),
        .testTarget(name: "EntriesTests", dependencies: ["Entries", "Features", "Fuzzing"]),
        .testTarget(name: "SampleTests", dependencies: ["Sample", "Mosaic", "Raster"]),
        .testTarget(name: "EndToEndTests", dependencies: ["arbutus", "Raster", "CGDAL", "Fuzzing"]),
        .testTarget(
            name: "ArbutusTests",
            dependencies: [
                "arbutus", "Mosaic", "Engine", "Raster", "Services", "NodeRuntime", "Web", "Cluster", "CGDAL",
                "Client", "API", "RealData", "Yams",
                .product(name: "ArgumentParser", package: "swift-argument-parser"),
            ]),
    ],
    swiftLanguageModes: [.v6]
)

// The folders below Sources; Sources/README.md says what each is for.
let groups = [
    "Pixels": ["Mosaic", "Raster", "Engine", "Models", "CKernels", "Blobs", "Sample"],
    "Geodata": ["Scenes", "Services", "Features", "Vectors", "Archives", "ObjectStorage", "Gazetteer"],
    "Protocol": ["Cluster", "Wire", "Transport", "Simulator"],
    "Node": ["NodeRuntime", "Journals", "Web", "Client", "API"],
    "Share": ["Entries", "ShareNode", "ShareWeb", "DataShare"],
    "Support": [
        "HTTP", "Threads", "Sodium", "Cipher", "CCurl", "CGDAL", "CISAL", "COpenSSL", "CPostgres", "CSodium",
        "EmbedProfiles",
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

for target in package.targets where target.type == .test { target.dependencies.append("TestSupport") }

// scripts/build turns warnings into errors with the compiler and the systems that we test.
if Context.environment["ARBUTUS_WARNINGS"] == "error" {
    for target in package.targets where [.regular, .executable, .test].contains(target.type) {
        target.swiftSettings = (target.swiftSettings ?? []) + [.treatAllWarnings(as: .error)]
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

if isSimulatorBuild {
    package.targets.removeAll {
        !["Cluster", "Simulator", "SimulatorTests", "TestSupport"].contains($0.name)
    }
    (package.products, package.dependencies) = ([], [])
}
