import Testing

@testable import Raster

/// Chunks of 100 bytes, of which GDAL keeps eight.
@Suite struct ChunkCacheTests {
    private var book = ChunkCache(size: 100, limit: 8)

    @Test mutating func whoClaimsBytesFetchesWholeChunks() {
        #expect(book.claim(150..<320, of: "a") == [100..<400])
        #expect(book.isComing(0..<101, of: "a"))
        #expect(!book.isComing(0..<100, of: "a"))
        #expect(!book.isComing(150..<320, of: "b"))
    }

    @Test mutating func nobodyFetchesWhatAnotherIsAt() {
        #expect(book.claim(100..<200, of: "a") == [100..<200])
        #expect(book.claim(0..<400, of: "a") == [0..<100, 200..<400])
        #expect(book.claim(0..<400, of: "a") == [])
        #expect(book.claim(0..<400, of: "b") == [0..<400])
    }

    @Test mutating func whatIsHereIsNotFetchedAgain() {
        let claimed = book.claim(0..<200, of: "a")[0]
        book.ended(claimed, of: "a", isHere: true)
        #expect(!book.isComing(0..<200, of: "a"))
        #expect(book.claim(0..<200, of: "a") == [])
    }

    @Test mutating func whatCouldNotBeHadMayBeClaimedAgain() {
        let claimed = book.claim(0..<200, of: "a")[0]
        book.ended(claimed, of: "a", isHere: false)
        #expect(book.claim(0..<200, of: "a") == [0..<200])
    }

    @Test mutating func theOldestIsForgottenAsGDALForgetsIt() {
        for name in ["a", "b", "c"] {
            book.ended(book.claim(0..<300, of: name)[0], of: name, isHere: true)
        }
        #expect(book.claim(0..<300, of: "a") == [0..<200])
        #expect(book.claim(0..<300, of: "c") == [])
    }

    @Test mutating func theHeaderOfAFileInUseStays() {
        #expect(book.renewHeader(of: "a") == false)
        book.ended(book.claim(0..<100, of: "a")[0], of: "a", isHere: true)
        for name in ["b", "c", "d"] {
            #expect(book.renewHeader(of: "a") == true)
            book.ended(book.claim(0..<300, of: name)[0], of: name, isHere: true)
        }
        #expect(book.claim(0..<100, of: "a") == [])
    }

    @Test mutating func aFileThatGDALForgetsIsFetchedAnew() {
        book.ended(book.claim(0..<300, of: "a")[0], of: "a", isHere: true)
        book.ended(book.claim(0..<300, of: "b")[0], of: "b", isHere: true)
        book.forget("a")
        #expect(book.claim(0..<300, of: "a") == [0..<300])
        #expect(book.claim(0..<300, of: "b") == [])
    }
}
