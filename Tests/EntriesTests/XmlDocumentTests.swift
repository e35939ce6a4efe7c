import TestSupport
import Testing

@testable import Features

/// Tests that the XML reader tolerates sloppy files, expands no custom entities, and reports error lines.
struct XmlDocumentTests {
    @Test(arguments: [
        ("\n<?xml version='1.0'?><a id='1'>x</a>\0end", "1", "x"),
        ("<?xml version='1.0' encoding='cp1252'?><k:a b='' k:id='1'>ä</k:a>", "1", "ä"),
        ("<a id='<&'b='1' id='2' c=3 d><m²/>R&D<!-- --\n --> &uuml;]]>\u{1}&#2;</a>", "<&", "R&D ü]]>"),
        ("<!DOCTYPE a [<!ENTITY x 'y'><!ENTITY z '&x;&x;'>]><a id='&z;'>&z;</a>", "&z;", "&z;"),
    ])
    func sloppyFilesOpenAndEntitiesStayText(source: String, id: String, text: String) throws {
        let root = try XmlDocument(Array(source.utf8)).root
        expectTrue(root.name == "a" && root.attribute("id") == id && root.text == text)
    }

    @Test(arguments: [
        ("<a>&<!--\n-->\n</b>", "line 3: </a> is missing"),
        ("<a/><b/>", "line 1: junk after document element"),
        (String(repeating: "<a>", count: 300), "line 1: elements are nested too deeply"),
        (
            "<a>" + (0..<11_000).map { "<b\($0)/>" }.joined() + "</a>",
            "line 1: it has over 10000 different names of elements and attributes"
        ),
    ])
    func errorsNameTheLine(source: String, message: String) {
        #expect(throws: FeatureError(message)) { _ = try XmlDocument(Array(source.utf8)) }
    }
}
