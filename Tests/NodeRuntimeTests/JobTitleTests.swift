import Basics
import NodeWork
import Requests
import TestSupport
import Testing

/// Tests the titles of jobs whose requests have none.
struct JobTitleTests {
    private func title(_ formula: String, given: String? = nil, avoiding taken: [String] = []) -> String {
        var request = MosaicRequest()
        request.title = given
        request.scenes = ["/scenes/2015-08-01.tif", "/scenes/2021-01-01.tif"]
        request.expressions = [NamedExpression(name: "x", formula: formula)]
        return request.jobTitle(near: "Graz", avoiding: taken)
    }

    @Test func aTitleNamesTheDatesThatAreUsed() {
        expectEqual(title("median(ndvi[2020]) - median(ndvi[2017]) < -0.2"), "x near Graz, 2017 and 2020")
        expectEqual(title("median(ndvi[2020]) - median(ndvi[2017])"), "x near Graz: NDVI, 2020 minus 2017")
        expectEqual(title("median(ndvi[2020]) < median(ndvi)"), "x near Graz, 2015-08-01 to 2021-01-01")
    }

    @Test func onlyADefaultTitleIsNumbered() {
        let taken = ["x near Graz, 2020", "x near Graz, 2020 (2)", "Forest"]
        expectEqual(title("max(ndvi[2020])", avoiding: taken), "x near Graz, 2020 (3)")
        expectEqual(title("max(ndvi[2019])", avoiding: taken), "x near Graz, 2019")
        expectEqual(title("max(ndvi[2020])", given: "Forest", avoiding: taken), "Forest")
    }
}
